package dev.synod.client;

import java.util.concurrent.CompletionException;
import java.util.concurrent.ExecutionException;

/** The handler of a worker throws this to park its record at once, because another attempt cannot succeed. */
public class PermanentFailure extends RuntimeException {
  public PermanentFailure(String message) {
    super(message);
  }

  public PermanentFailure(String message, Throwable cause) {
    super(message, cause);
  }

  /** A future wraps what its task has thrown. */
  static boolean is(Throwable thrown) {
    boolean isWrapped = thrown instanceof CompletionException || thrown instanceof ExecutionException;
    return (isWrapped ? thrown.getCause() : thrown) instanceof PermanentFailure;
  }
}
