import dev.synod.client.GroupsTest;
import dev.synod.client.SubscriptionsTest;
import org.junit.runner.JUnitCore;

/** Loads the classes that conformance/prepare.sh archives. check.sh reports whether these tests pass. */
public class WarmUp {
  public static void main(String[] arguments) {
    JUnitCore.runClasses(GroupsTest.class, SubscriptionsTest.class);
    System.exit(0);
  }
}
