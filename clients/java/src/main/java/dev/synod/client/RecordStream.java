package dev.synod.client;

import com.google.gson.JsonObject;
import com.google.gson.JsonParseException;
import com.google.gson.JsonParser;
import java.io.IOException;
import java.util.Iterator;
import java.util.NoSuchElementException;
import okhttp3.Response;

/**
 * Yields the records of an NDJSON stream as they arrive, with backpressure. Throws SynodProblem for an error from the
 * broker, even in the last line, and NoResponse if the connection breaks.
 */
public final class RecordStream implements Iterator<SynodRecord>, Iterable<SynodRecord>, AutoCloseable {
  private final Response response;
  private SynodRecord next;
  private boolean isOver;

  RecordStream(Response response) {
    this.response = response;
  }

  /** Returns itself, so it can be read only once. */
  @Override
  public Iterator<SynodRecord> iterator() {
    return this;
  }

  @Override
  public boolean hasNext() {
    while (next == null && !isOver) {
      String line = readLine();
      if (line.startsWith("{\"end\":")) {
        close();
      } else if (!line.isBlank()) {
        next = recordOf(line);
      }
    }
    return next != null;
  }

  @Override
  public SynodRecord next() {
    if (!hasNext()) {
      throw new NoSuchElementException("The stream is at its end.");
    }
    SynodRecord given = next;
    next = null;
    return given;
  }

  @Override
  public void close() {
    isOver = true;
    response.close();
  }

  private String readLine() {
    try {
      return response.body().source().readUtf8LineStrict();
    } catch (IOException cause) {
      throw new NoResponse("The stream broke.", true, cause);
    }
  }

  private static SynodRecord recordOf(String line) {
    JsonObject said;
    try {
      said = JsonParser.parseString(line).getAsJsonObject();
    } catch (JsonParseException | IllegalStateException cause) {
      throw new NoResponse("A line of the stream is not a record.", true, cause);
    }
    if (said.has("problem")) {
      throw new SynodProblem(said.getAsJsonObject("problem"));
    }
    return SynodRecord.of(said);
  }
}
