package dev.synod.client;

import java.nio.ByteBuffer;
import java.nio.CharBuffer;
import java.nio.charset.CodingErrorAction;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Comparator;
import java.util.List;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/** Says why an attempt failed, in the 200 bytes that a group keeps. */
final class Reasons {
  private static final int BYTES_MAX = 200;

  /** An exception with its causes, or with the first ones that it has suppressed. */
  private static final int PARTS_MAX = 4;

  private static final int FILE_BYTES_MAX = 40;
  private static final int CHAIN_MAX = 100;
  private static final String SEPARATOR = " <- ";

  private Reasons() {}

  /** Describes whatever was thrown, such as {@code UncheckedIOException: no mail <- ConnectException: refused (at Mail.java:12)}. Never throws. */
  static String of(Throwable thrown) {
    try {
      String[] parts = chainOf(thrown).stream().map(Reasons::describe).toArray(String[]::new);
      String place = parts[0].contains(": at ") ? "" : placeOf(thrown);
      // The innermost cause often says most, so a long outer message must not push it out.
      int leftBytes = BYTES_MAX - place.getBytes(StandardCharsets.UTF_8).length - SEPARATOR.length() * (parts.length - 1);
      int leftCount = parts.length;
      for (int index : IntStream.range(0, parts.length).boxed().sorted(Comparator.comparing(at -> parts[at].length())).toList()) {
        parts[index] = cut(parts[index], leftBytes / leftCount--);
        leftBytes -= parts[index].getBytes(StandardCharsets.UTF_8).length;
      }
      return String.join(SEPARATOR, parts) + place;
    } catch (RuntimeException | Error unprintable) {
      return shortened(thrown.getClass().getName());
    }
  }

  static String shortened(String reason) {
    return reason == null ? null : cut(reason, BYTES_MAX);
  }

  /** The first stack frame outside the JDK and this library, in the form that brokers ignore when they count errors. */
  private static String placeOf(Throwable thrown) {
    for (StackTraceElement frame : thrown.getStackTrace()) {
      boolean isLibrary = Stream.of("java.", "jdk.", "sun.", "dev.synod.client.").anyMatch(frame.getClassName()::startsWith);
      if (!isLibrary && frame.getFileName() != null && frame.getLineNumber() > 0) {
        return " (at " + cut(frame.getFileName(), FILE_BYTES_MAX) + ":" + frame.getLineNumber() + ")";
      }
    }
    return "";
  }

  private static List<Throwable> chainOf(Throwable thrown) {
    List<Throwable> chain = new ArrayList<>(List.of(thrown));
    for (int at = 0; at < chain.size() && chain.size() < CHAIN_MAX; at++) {
      Throwable each = chain.get(at);
      Stream.concat(Arrays.stream(each.getSuppressed()).limit(2), Stream.ofNullable(each.getCause()))
          .filter(inner -> chain.stream().noneMatch(known -> known == inner))
          .forEach(chain::add);
    }
    if (chain.size() > PARTS_MAX) {
      chain.subList(PARTS_MAX - 1, chain.size() - 1).clear();
    }
    return chain;
  }

  private static String describe(Throwable thrown) {
    String type = thrown.getClass().isAnonymousClass() ? thrown.getClass().getName() : thrown.getClass().getSimpleName();
    String message = thrown.getMessage();
    Throwable cause = thrown.getCause();
    boolean isEmpty = message == null || message.isBlank();
    // A wrapper without a message of its own repeats its cause.
    if (cause != null && (isEmpty || message.equals(cause.toString()))) {
      return type;
    }
    if (!isEmpty) {
      return type + ": " + message.replaceAll("\\s+", " ").strip();
    }
    // Without a message, only the place tells errors apart.
    StackTraceElement[] stack = thrown.getStackTrace();
    return stack.length == 0 ? type : type + ": at " + stack[0];
  }

  private static String cut(String text, int bytesMax) {
    CharBuffer chars = CharBuffer.wrap(text);
    StandardCharsets.UTF_8.newEncoder().onMalformedInput(CodingErrorAction.REPLACE).encode(chars, ByteBuffer.allocate(bytesMax), true);
    return text.substring(0, chars.position());
  }
}
