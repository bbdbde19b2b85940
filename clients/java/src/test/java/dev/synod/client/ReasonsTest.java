package dev.synod.client;

import static org.junit.Assert.assertEquals;
import static org.junit.Assert.assertTrue;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import org.junit.Test;

public class ReasonsTest {
  @Test
  public void keepsTheInnermostCauseOfALongChain() {
    Throwable thrown = new IOException("disk\n  full");
    for (int depth = 0; depth < 10; depth++) {
      thrown = new IllegalStateException("€".repeat(300), thrown);
    }
    StackTraceElement inJdk = new StackTraceElement("java.util.Objects", "requireNonNull", "Objects.java", 7);
    thrown.setStackTrace(new StackTraceElement[] {inJdk, new StackTraceElement("shop.Mail", "send", "Mail.java", 12)});
    String reason = Reasons.of(thrown);
    assertTrue(reason, reason.startsWith("IllegalStateException: €") && reason.endsWith(" <- IOException: disk full (at Mail.java:12)"));
    assertTrue(reason.getBytes(StandardCharsets.UTF_8).length <= 200);
  }

  @Test
  public void survivesACycleOfCauses() {
    Exception first = new Exception("a");
    first.initCause(new Exception("b", first));
    first.setStackTrace(new StackTraceElement[0]);
    assertEquals("Exception: a <- Exception: b", Reasons.of(first));
  }

  @Test
  public void namesThePlaceOfAnExceptionWithoutAMessage() {
    assertTrue(Reasons.of(new IllegalStateException()).startsWith("IllegalStateException: at dev.synod.client.ReasonsTest.names"));
  }

  @Test
  public void namesTheClassOfAnExceptionThatCannotBePrinted() {
    Exception broken =
        new Exception() {
          @Override
          public String getMessage() {
            throw new UnsupportedOperationException();
          }
        };
    assertEquals(broken.getClass().getName(), Reasons.of(broken));
  }
}
