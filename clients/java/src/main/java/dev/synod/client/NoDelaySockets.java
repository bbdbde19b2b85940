package dev.synod.client;

import java.io.IOException;
import java.net.InetAddress;
import java.net.Socket;
import javax.net.SocketFactory;

/** Disables Nagle's algorithm, which OkHttp leaves on. It would delay the credit behind an ack by up to 40 ms. */
final class NoDelaySockets extends SocketFactory {
  private final SocketFactory given;

  NoDelaySockets(SocketFactory given) {
    this.given = given;
  }

  @Override
  public Socket createSocket() throws IOException {
    return withoutDelay(given.createSocket());
  }

  @Override
  public Socket createSocket(String host, int port) throws IOException {
    return withoutDelay(given.createSocket(host, port));
  }

  @Override
  public Socket createSocket(String host, int port, InetAddress localHost, int localPort) throws IOException {
    return withoutDelay(given.createSocket(host, port, localHost, localPort));
  }

  @Override
  public Socket createSocket(InetAddress host, int port) throws IOException {
    return withoutDelay(given.createSocket(host, port));
  }

  @Override
  public Socket createSocket(InetAddress host, int port, InetAddress localHost, int localPort) throws IOException {
    return withoutDelay(given.createSocket(host, port, localHost, localPort));
  }

  private static Socket withoutDelay(Socket socket) throws IOException {
    socket.setTcpNoDelay(true);
    return socket;
  }
}
