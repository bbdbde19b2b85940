package dev.synod.conformance;

import static dev.synod.conformance.Talk.check;
import static dev.synod.conformance.Talk.same;

import dev.synod.client.SynodClient;
import dev.synod.client.generated.ApiException;
import dev.synod.client.generated.api.RecordsApi;
import dev.synod.client.generated.api.WebhooksApi;
import dev.synod.client.generated.model.ProduceReceipt;
import dev.synod.client.generated.model.WebhookSpec;
import java.util.List;
import java.util.Map;

/** The operations that only the generated API has. */
final class GeneratedCase {
  private GeneratedCase() {}

  static void run(SynodClient client, String stubUrl) throws ApiException {
    client.createTopic("logs", 1);
    RecordsApi records = new RecordsApi(client.api());

    List<Object> lines = List.of(Map.of("host", "a"), Map.of("host", "é"));
    same(records.produceLines("logs", lines, "/host", null, null, null, null).getAccepted().intValue(), 2);
    same(produce(records, null).getOffset(), 2L);
    check(produce(records, "1h").getSchedule().startsWith("auto-"), "The schedule has no name.");

    WebhooksApi webhooks = new WebhooksApi(client.api());
    String secret = webhooks.putWebhook("logs", "shop", new WebhookSpec().url(stubUrl + "/hook"), null).getSecret();
    check(secret.startsWith("whsec_"), "The secret is " + secret + ".");
    same(webhooks.testWebhook("logs", "shop").getDelivered(), true);
    webhooks.deleteWebhook("logs", "shop");
  }

  private static ProduceReceipt produce(RecordsApi records, String delay) throws ApiException {
    return records.produceRecord("logs", "a", null, null, null, null, delay, null, null, null, null, null, null, null, null, null, null, null);
  }
}
