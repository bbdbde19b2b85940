package dev.synod.client;

import com.google.gson.JsonElement;
import com.google.gson.JsonObject;
import com.google.gson.JsonParser;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.List;
import okhttp3.Call;
import okhttp3.HttpUrl;
import okhttp3.MediaType;
import okhttp3.OkHttpClient;
import okhttp3.Request;
import okhttp3.RequestBody;
import okhttp3.Response;

/** Sends requests with a client's failover and retry limits. */
record Calls(OkHttpClient http, CallOptions options) {
  /** A placeholder for the URL of the current broker. */
  static final String PLACEHOLDER = "http://broker";

  static final MediaType JSON = MediaType.get("application/json");

  static HttpUrl.Builder path(String topic, String... more) {
    HttpUrl.Builder url = HttpUrl.get(PLACEHOLDER).newBuilder().addPathSegments("v1/topics").addPathSegment(topic);
    for (String segment : more) {
      url.addPathSegment(segment);
    }
    return url;
  }

  static RequestBody jsonBody(JsonObject body) {
    return RequestBody.create(body.toString().getBytes(StandardCharsets.UTF_8), JSON);
  }

  /** Also closes the response. */
  static byte[] bytesOf(Response response) {
    try (response) {
      return response.body().bytes();
    } catch (IOException cause) {
      throw new NoResponse("The answer broke.", true, cause);
    }
  }

  static JsonObject jsonOf(Response response) {
    return JsonParser.parseString(new String(bytesOf(response), StandardCharsets.UTF_8)).getAsJsonObject();
  }

  /** Parses the response to a batch, which must have one receipt for each record. */
  static List<Receipt> receiptsOf(Response response, int recordCount) {
    List<JsonElement> results = jsonOf(response).getAsJsonArray("results").asList();
    if (results.size() != recordCount || !results.stream().allMatch(SynodProblem::isReceipt)) {
      throw new NoResponse("The response does not have one receipt for each of the " + recordCount + " records.", true, null);
    }
    return Receipt.allOf(results);
  }

  JsonObject json(Request.Builder request) {
    return jsonOf(send(request));
  }

  Response send(Request.Builder request) {
    return execute(prepare(request));
  }

  Call prepare(Request.Builder request) {
    return http.newCall(request.tag(CallOptions.class, options).build());
  }

  static Response execute(Call call) {
    try {
      return call.execute();
    } catch (IOException failure) {
      SynodException reason = SynodException.reasonOf(failure);
      throw reason == null ? new NoResponse("No broker answered.", true, failure) : reason;
    }
  }
}
