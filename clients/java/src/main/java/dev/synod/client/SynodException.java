package dev.synod.client;

/** The base class of this client's exceptions. */
public class SynodException extends RuntimeException {
  SynodException(String message, Throwable cause) {
    super(message, cause);
  }

  /**
   * Returns the SynodException that caused the given exception, or null. Generated calls wrap it in an ApiException.
   */
  public static SynodException reasonOf(Throwable thrown) {
    for (Throwable each = thrown; each != null; each = each.getCause()) {
      if (each instanceof SynodException reason) {
        return reason;
      }
    }
    return null;
  }
}
