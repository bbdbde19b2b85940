import java.io.File;
import java.io.IOException;
import java.lang.reflect.Method;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import org.openapitools.client.ApiClient;
import org.openapitools.client.ApiException;
import org.openapitools.client.api.*;
import org.openapitools.client.model.*;

public class FirstCalls {
  static final String TOPIC = "orders", KEY = "ada", GROUP = "billing";

  public static void main(String[] args) throws Exception {
    ApiClient client = new ApiClient().setBasePath(args[0]).setTempFolderPath(".");
    TopicsApi topics = new TopicsApi(client);
    RecordsApi records = new RecordsApi(client);
    ValuesApi values = new ValuesApi(client);
    GroupsApi groups = new GroupsApi(client);

    TopicSpec spec = new TopicSpec().partitions(1L).config(new TopicConfigChange().keyIndex(true));
    print("created", call(Topic.class, topics, "createTopic", spec).getPartitions().size());
    TopicChange change = new TopicChange().config(new TopicConfigChange().retentionMs(3_600_000L));
    print("changed", call(Topic.class, topics, "updateTopic", change).getConfig().getRetentionMs());

    print("produced", call(ProduceReceipt.class, records, "produceRecord", order(1)).getOffset());
    print("scheduled", call(ProduceReceipt.class, records, "produceRecord", order(9), null, null, null, "1h").getSchedule());
    print("lines", call(LinesReceipt.class, records, "produceLines", List.of(order(2), order(3))).getAccepted());
    File file = Files.writeString(Path.of("orders.ndjson"), "{\"value\":{\"amount\":4}}\n").toFile();
    print("ingested", textOf(call(File.class, records, "ingestRecords", file, null, null, "false")));
    print("put", call(Receipt.class, values, "putValue", KEY, order(5)).getOffset());
    print("got", textOf(call(File.class, values, "getValue", KEY)));

    TopicPage page = call(TopicPage.class, records, "readTopic", "earliest");
    print("read", String.join(" ", page.getRecords().stream().map(FirstCalls::amountOf).toList()));

    Fetched fetched = fetch(groups, "30s");
    print("fetched", fetched.getRecords().size());
    Settlement settlement = new Settlement().delivery(fetched.getDelivery()).rest(Settlement.RestEnum.DONE);
    print("acknowledged", groups.settleDelivery(TOPIC, GROUP, settlement).getSettled());
    print("fetched", fetch(groups, "0s").getRecords().size());

    try {
      topics.getTopic("missing", null);
    } catch (ApiException error) {
      print("problem", Problem.fromJson(error.getResponseBody()).getCode());
    }
  }

  /** Calls an operation of the topic. A generated method takes every optional parameter, so this passes null for the rest. */
  static <T> T call(Class<T> result, Object api, String operation, Object... first) throws Exception {
    Method method = Arrays.stream(api.getClass().getMethods()).filter(each -> each.getName().equals(operation)).findAny().get();
    Object[] all = new Object[method.getParameterCount()];
    all[0] = TOPIC;
    System.arraycopy(first, 0, all, 1, first.length);
    // An optional body is the last parameter.
    if (first[0] instanceof TopicSpec) Collections.swap(Arrays.asList(all), 1, all.length - 1);
    return result.cast(method.invoke(api, all));
  }

  static Fetched fetch(GroupsApi groups, String wait) throws Exception {
    return call(Fetched.class, groups, "fetchRecords", GROUP, null, null, null, null, null, null, wait, "queue");
  }

  static Object order(int amount) {
    return Map.of("amount", amount);
  }

  static String amountOf(StoredRecord record) {
    return "%.0f".formatted(((Map<?, ?>) record.getValue()).get("amount"));
  }

  static String textOf(File file) throws IOException {
    return Files.readString(file.toPath()).strip();
  }

  static void print(String step, Object result) {
    System.out.println(step + " " + result);
  }
}
