package dev.synod.client;

/** No broker responded, or the connection broke first. */
public final class NoResponse extends SynodException {
  private final boolean wasSent;

  NoResponse(String message, boolean wasSent, Throwable cause) {
    super(cause == null ? message : message + " Reason: " + Reachability.reasonOf(cause) + ".", cause);
    this.wasSent = wasSent;
  }

  /** A copy, with the stack trace of this thread. */
  NoResponse(NoResponse original) {
    super(original.getMessage(), original.getCause());
    this.wasSent = original.wasSent;
  }

  /** Also restores the thread's interrupt status. */
  static NoResponse interrupted(InterruptedException cause) {
    Thread.currentThread().interrupt();
    return new NoResponse("The thread was interrupted.", true, cause);
  }

  /** Reports whether the request may have reached a broker and been executed. */
  public boolean wasSent() {
    return wasSent;
  }
}
