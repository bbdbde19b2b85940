package dev.synod.client;

import com.google.gson.JsonObject;
import java.util.List;
import java.util.stream.Stream;
import okhttp3.HttpUrl;
import okio.ByteString;

/**
 * Makes the broker send only the records that have one of the keys or prefixes and meet the filter. Cursors pass the others. See
 * {@link SynodClient#with(Selection)}.
 */
public final class Selection {
  public static final Selection ALL = new Selection(List.of(), List.of(), null);

  private final List<ByteString> keys;
  private final List<String> keyPrefixes;
  private final String filter;

  private Selection(List<ByteString> keys, List<String> keyPrefixes, String filter) {
    this.keys = keys;
    this.keyPrefixes = keyPrefixes;
    this.filter = filter;
  }

  /** Adds keys, up to 100 in all. */
  public Selection withKeys(String... more) {
    return new Selection(joined(keys, Stream.of(more).map(ByteString::encodeUtf8).toList()), keyPrefixes, filter);
  }

  /** Like {@code withKeys}, for any bytes. */
  public Selection withKeyBytes(byte[]... more) {
    return new Selection(joined(keys, Stream.of(more).map(key -> ByteString.of(key)).toList()), keyPrefixes, filter);
  }

  /** Adds prefixes, up to 100 in all. */
  public Selection withKeyPrefixes(String... more) {
    return new Selection(keys, joined(keyPrefixes, List.of(more)), filter);
  }

  /** Terms that a record must all meet, such as {@code total>100 -status:paid}. */
  public Selection withFilter(String filter) {
    return new Selection(keys, keyPrefixes, filter);
  }

  /** As a frame names it. Null if nothing is selected, which older brokers need. */
  JsonObject members() {
    JsonObject members =
        Frames.object("keys", orNull(texts()), "keysBase64", orNull(binary()), "keyPrefixes", orNull(keyPrefixes), "filter", filter);
    return members.size() == 0 ? null : members;
  }

  HttpUrl.Builder addTo(HttpUrl.Builder url) {
    texts().forEach(key -> url.addQueryParameter("key", key));
    binary().forEach(key -> url.addQueryParameter("keyBase64", key));
    keyPrefixes.forEach(prefix -> url.addQueryParameter("keyPrefix", prefix));
    return filter == null ? url : url.addQueryParameter("filter", filter);
  }

  private List<String> texts() {
    return keys.stream().filter(Selection::isText).map(ByteString::utf8).toList();
  }

  private List<String> binary() {
    return keys.stream().filter(key -> !isText(key)).map(ByteString::base64).toList();
  }

  private static boolean isText(ByteString key) {
    return ByteString.encodeUtf8(key.utf8()).equals(key);
  }

  private static List<String> orNull(List<String> list) {
    return list.isEmpty() ? null : list;
  }

  private static <T> List<T> joined(List<T> known, List<T> more) {
    if (more.isEmpty()) {
      // The broker would send every record.
      throw new IllegalArgumentException("The list of keys or prefixes is empty.");
    }
    return Stream.concat(known.stream(), more.stream()).toList();
  }
}
