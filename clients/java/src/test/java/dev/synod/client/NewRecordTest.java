package dev.synod.client;

import static org.junit.Assert.assertEquals;
import static org.junit.Assert.assertThrows;

import com.google.gson.JsonParser;
import java.time.OffsetDateTime;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import okhttp3.mockwebserver.MockResponse;
import okhttp3.mockwebserver.MockWebServer;
import org.junit.Test;

public class NewRecordTest {
  @Test
  public void aTimeIsWrittenWithItsSecondsAlsoWhenTheyAreZero() {
    List<NewRecord> records = List.of(NewRecord.tombstone().at(OffsetDateTime.parse("2026-01-31T12:00:00Z")));
    assertEquals("{\"records\":[{\"timestamp\":\"2026-01-31T12:00:00Z\"}]}", NewRecord.batchOf(records).utf8());
  }

  @Test
  public void aHeaderOfAKafkaProducerMayBeNull() {
    String json = "{'topic':'t','partition':0,'offset':0,'timestamp':'2026-01-31T12:00:00Z','headers':{'none':null}}";
    SynodRecord record = SynodRecord.of(JsonParser.parseString(json).getAsJsonObject());
    assertEquals(Collections.singletonMap("none", null), record.headers());
    assertEquals(Collections.singletonMap("none", null), record.headerBytes());
  }

  @Test
  public void whatHasNoUtf8IsRefused() {
    List<NewRecord> records = List.of(NewRecord.text("x").withKey("k\ud800"));
    assertThrows(IllegalArgumentException.class, () -> NewRecord.batchOf(records));
  }

  @Test
  public void aHeaderBeyondAsciiIsSentAsUtf8() throws Exception {
    try (MockWebServer broker = new MockWebServer();
        SynodClient client = new SynodClient(List.of(broker.url("/").toString()))) {
      String receipt = "{'topic':'t','partition':0,'offset':0,'timestamp':'2026-01-31T12:00:00Z','duplicate':false}";
      broker.enqueue(new MockResponse().setBody(receipt));
      client.produceBytes("t", new byte[0], "text/plain", null, Map.of("who", "é日本"), ProduceOptions.DEFAULT);
      assertEquals("who=w6nml6XmnKw=", broker.takeRequest().getHeader("Record-Headers-Base64"));
    }
  }
}
