package dev.synod.client;

/** No broker responded, or the connection broke first. */
public final class NoResponse extends SynodException {
  private final boolean wasSent;

  NoResponse(String message, boolean wasSent, Throwable cause) {
    super(cause == null ? message : message + " Reason: " + Reachability.reasonOf(cause) + ".", cause);
    this.wasSent = wasSent;
  }

  /** Reports whether the request may have reached a broker and been executed. */
  public boolean wasSent() {
    return wasSent;
  }
}
