package dev.synod.client;

import java.util.List;

/**
 * Consecutive records of a subscription.
 *
 * @param records at least one, in order within each partition
 * @param cursor the position exactly after these records, in all partitions; resume with {@link BatchOptions#withCursor}
 */
public record Batch(List<SynodRecord> records, String cursor) {}
