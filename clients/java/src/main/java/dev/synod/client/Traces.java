package dev.synod.client;

import io.opentelemetry.api.trace.propagation.W3CTraceContextPropagator;
import io.opentelemetry.context.Context;
import io.opentelemetry.context.propagation.TextMapGetter;
import java.util.Map;
import java.util.TreeMap;
import okhttp3.Request;

/** Carries OpenTelemetry's context to and from records. Without {@code opentelemetry-api} on the class path, it does nothing. */
public final class Traces {
  private static final boolean HAS_API = hasApi();

  private Traces() {}

  /** Restores the thread's earlier context. */
  public interface Scope extends AutoCloseable {
    @Override
    void close();
  }

  /**
   * Puts this thread in the record's trace until the scope is closed, so that its spans and its produces continue that trace. If
   * the record has no trace, this changes nothing. {@link SynodClient#work} does it by itself.
   */
  public static Scope inTraceOf(SynodRecord record) {
    return HAS_API && !record.headers().isEmpty() ? Api.enter(record.headers()) : () -> {};
  }

  public static Scope inTraceOf(GroupRecord record) {
    return inTraceOf(record.stored());
  }

  /** Adds the thread's trace to the headers of a write, unless they have one. See "Traces" in clients/DESIGN.md. */
  static void addTo(Request.Builder attempt, Request asked) {
    if (!asked.method().equals("GET") && asked.header("traceparent") == null) {
      active().forEach(attempt::header);
    }
  }

  /** The headers of the thread's trace. Empty if it has none. */
  static Map<String, String> active() {
    return HAS_API ? Api.active() : Map.of();
  }

  private static boolean hasApi() {
    try {
      Class.forName("io.opentelemetry.api.trace.propagation.W3CTraceContextPropagator", false, Traces.class.getClassLoader());
      return true;
    } catch (ClassNotFoundException absent) {
      return false;
    }
  }

  /** Only this class refers to OpenTelemetry, and the JVM loads it on first use. */
  private static final class Api implements TextMapGetter<Map<String, String>> {
    static Map<String, String> active() {
      Map<String, String> headers = new TreeMap<>();
      W3CTraceContextPropagator.getInstance().inject(Context.current(), headers, Map::put);
      return headers;
    }

    static Scope enter(Map<String, String> headers) {
      return W3CTraceContextPropagator.getInstance().extract(Context.current(), headers, new Api()).makeCurrent()::close;
    }

    @Override
    public Iterable<String> keys(Map<String, String> headers) {
      return headers.keySet();
    }

    @Override
    public String get(Map<String, String> headers, String wanted) {
      return headers.keySet().stream().filter(wanted::equalsIgnoreCase).findFirst().map(headers::get).orElse(null);
    }
  }
}
