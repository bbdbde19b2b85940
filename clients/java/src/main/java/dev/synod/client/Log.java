package dev.synod.client;

import java.lang.System.Logger.Level;

/** The logger {@code dev.synod.client}. */
final class Log {
  private static final System.Logger LOGGER = System.getLogger("dev.synod.client");
  private static final Thread NO_HOOK = new Thread(null, null, "synod-no-hook", 0, false);

  private Log() {}

  /** The exception may be null. */
  static void warn(String message, Throwable thrown) {
    write(Level.WARNING, message, thrown);
  }

  static void error(String message) {
    write(Level.ERROR, message, null);
  }

  private static void write(Level level, String message, Throwable thrown) {
    // Logging frameworks close their outputs in a shutdown hook, while a worker is still stopping in another.
    if (isShuttingDown()) {
      System.err.println(level + ": " + message);
    }
    LOGGER.log(level, message, thrown);
  }

  private static boolean isShuttingDown() {
    try {
      Runtime.getRuntime().removeShutdownHook(NO_HOOK);
      return false;
    } catch (IllegalStateException inProgress) {
      return true;
    }
  }
}
