import java.io.BufferedReader;
import java.io.InputStreamReader;
import java.util.Arrays;

/** Runs one of Kafka's command line tools for each line of input. All runs share this JVM, so only the first ones pay for its compilers. */
public class Tools {
  public static void main(String[] unused) throws Exception {
    BufferedReader input = new BufferedReader(new InputStreamReader(System.in));
    while (true) {
      System.out.println("Ready for a tool.");
      String line = input.readLine();
      if (line == null) return;
      String[] words = line.split(" ");
      Object arguments = Arrays.copyOfRange(words, 1, words.length);
      Class.forName("org.apache.kafka.tools." + words[0]).getMethod("main", String[].class).invoke(null, arguments);
    }
  }
}
