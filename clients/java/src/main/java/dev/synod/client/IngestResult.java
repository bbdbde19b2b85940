package dev.synod.client;

/**
 * The outcome of a load.
 *
 * @param stored the number of records that were new
 * @param duplicates the number that an earlier run, or a request whose response was lost, had already stored
 */
public record IngestResult(long stored, long duplicates) {}
