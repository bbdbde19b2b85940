package dev.synod.conformance;

import static dev.synod.conformance.Talk.check;
import static dev.synod.conformance.Talk.same;
import static java.nio.charset.StandardCharsets.UTF_8;

import dev.synod.client.SynodClient;
import dev.synod.client.generated.ApiException;
import dev.synod.client.generated.api.RecordsApi;
import dev.synod.client.generated.api.WebhooksApi;
import dev.synod.client.generated.model.Receipt;
import dev.synod.client.generated.model.ScheduleReceipt;
import dev.synod.client.generated.model.WebhookSpec;
import okhttp3.Call;

/** The operations that only the generated API has, and whose bodies are not plain JSON. */
final class GeneratedCase {
  private static final String LINES = "{\"host\":\"a\"}\n{\"host\":\"é\"}\n";

  private GeneratedCase() {}

  static void run(SynodClient client, String stubUrl) throws ApiException {
    client.createTopic("logs", 1);
    RecordsApi records = new RecordsApi(client.api());

    same(records.produceLines("logs", LINES, "/host", null, null, null).getStored().intValue(), 2);
    byte[] value = "a".getBytes(UTF_8);
    same(client.api().<Receipt>execute(produce(records, value, null), Receipt.class).getData().getOffset(), 2L);
    // The generated method knows only one of the two kinds of receipt.
    same(client.api().<ScheduleReceipt>execute(produce(records, value, "1h"), ScheduleReceipt.class).getData().getTopic(), "logs");

    WebhooksApi webhooks = new WebhooksApi(client.api());
    String secret = webhooks.putWebhook("logs", "shop", new WebhookSpec().url(stubUrl + "/hook")).getSecret();
    check(secret.startsWith("whsec_"), "The secret is " + secret + ".");
    same(webhooks.testWebhook("logs", "shop").getDelivered(), true);
    webhooks.deleteWebhook("logs", "shop");
  }

  private static Call produce(RecordsApi records, byte[] value, String delay) throws ApiException {
    return records.produceRecordCall(
        "logs", value, null, null, null, delay, null, null, null, null, null, null, null, null, null, null, null, null);
  }
}
