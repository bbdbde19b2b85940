package dev.synod.client;

import java.io.IOException;
import java.net.Socket;
import okhttp3.Interceptor;
import okhttp3.Response;
import okhttp3.ResponseBody;
import okio.Buffer;
import okio.ForwardingSource;
import okio.Okio;
import okio.Source;

/** One attempt of a request at one broker, as the request's tag. It records whether the request was sent, and ends if the broker is gone. */
final class Attempt {
  private final Liveness liveness;
  private final boolean isRepeatable;
  private volatile boolean wasSent;

  Attempt(Liveness liveness, boolean isRepeatable) {
    this.liveness = liveness;
    this.isRepeatable = isRepeatable;
  }

  boolean wasSent() {
    return wasSent;
  }

  /** Notes that the broker has refused the token, so that nothing has happened yet. */
  void refused() {
    wasSent = false;
  }

  /** Sends the request. Call it from a network interceptor, which has the connection. */
  Response send(Interceptor.Chain chain) throws IOException {
    wasSent = true;
    // A request that cannot be sent again gains nothing from ending early.
    if (!isRepeatable) {
      return chain.proceed(chain.request());
    }
    Socket socket = chain.connection().socket();
    Liveness.Waiter waiter = new Liveness.Waiter(null, () -> reset(socket));
    Response response = watched(waiter, () -> chain.proceed(chain.request()));
    ResponseBody body = response.body();
    Source source =
        new ForwardingSource(body.source()) {
          @Override
          public long read(Buffer sink, long byteCount) throws IOException {
            return watched(waiter, () -> super.read(sink, byteCount));
          }
        };
    return response.newBuilder().body(ResponseBody.create(Okio.buffer(source), body.contentType(), body.contentLength())).build();
  }

  private interface Wait<T> {
    T run() throws IOException;
  }

  private <T> T watched(Liveness.Waiter waiter, Wait<T> wait) throws IOException {
    liveness.watch(waiter);
    try {
      T result = wait.run();
      liveness.heard();
      return result;
    } finally {
      liveness.unwatch(waiter);
    }
  }

  /** Ends only this attempt. Cancelling the call would also prevent its retries. */
  private static void reset(Socket socket) {
    try (socket) {
      // A TLS socket would otherwise wait for a blocked write before it closes.
      socket.setSoLinger(true, 0);
    } catch (IOException alreadyClosed) {
      // The attempt has ended by itself.
    }
  }
}
