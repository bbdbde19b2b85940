package dev.synod.client;

import static org.junit.Assert.assertEquals;

import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.logging.LogManager;
import org.junit.Test;

public class LogTest {
  /** Warns in a shutdown hook, after the reset that the hook of java.util.logging does. */
  public static void main(String[] arguments) {
    Runnable hook =
        () -> {
          LogManager.getLogManager().reset();
          Log.warn("too late", null);
        };
    Runtime.getRuntime().addShutdownHook(new Thread(hook));
  }

  @Test(timeout = 60_000)
  public void aWarningDuringShutdownReachesStandardError() throws Exception {
    String java = Path.of(System.getProperty("java.home"), "bin", "java").toString();
    Process process = new ProcessBuilder(java, "-cp", System.getProperty("java.class.path"), LogTest.class.getName()).start();
    String printed = new String(process.getErrorStream().readAllBytes(), StandardCharsets.UTF_8);
    assertEquals(printed, 1, printed.lines().filter("WARNING: too late"::equals).count());
  }
}
