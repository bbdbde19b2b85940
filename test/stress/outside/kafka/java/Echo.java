import java.nio.ByteBuffer;
import java.util.HexFormat;
import org.apache.kafka.common.message.ApiMessageType;
import org.apache.kafka.common.protocol.ByteBufferAccessor;
import org.apache.kafka.common.protocol.MessageUtil;

/** Reads lines of 'key version side hex' with Kafka's own classes, and prints each message as they write it. */
public class Echo {
  public static void main(String[] args) {
    new java.io.BufferedReader(new java.io.InputStreamReader(System.in)).lines().map(Echo::rewritten).forEach(System.out::println);
  }

  private static String rewritten(String line) {
    var fields = line.split(" ", -1);
    var type = ApiMessageType.fromApiKey(Short.parseShort(fields[0]));
    var version = Short.parseShort(fields[1]);
    var message = fields[2].equals("request") ? type.newRequest() : type.newResponse();
    try {
      message.read(new ByteBufferAccessor(ByteBuffer.wrap(HexFormat.of().parseHex(fields[3]))), version);
      return HexFormat.of().formatHex(MessageUtil.byteBufferToArray(MessageUtil.toByteBufferAccessor(message, version).buffer()));
    } catch (RuntimeException error) {
      return error.toString();
    }
  }
}
