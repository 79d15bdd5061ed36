import java.util.Random;
import java.util.concurrent.CountDownLatch;
import org.apache.zookeeper.Watcher.Event.KeeperState;
import org.apache.zookeeper.ZooKeeper;

/** Keeps idle sessions whose pings have random phases. Arguments: servers, count, timeout in milliseconds. */
public class Sessions {
    public static void main(String[] arguments) throws Exception {
        int count = Integer.parseInt(arguments[1]);
        int timeout = Integer.parseInt(arguments[2]);
        long start = System.currentTimeMillis() + 2000;
        for (int phase : new Random().ints(count, 0, timeout / 3).sorted().toArray()) {
            Thread.sleep(Math.max(0, start + phase - System.currentTimeMillis()));
            open(arguments[0], timeout);
        }
        Thread.sleep(Long.MAX_VALUE);
    }

    private static void open(String servers, int timeout) throws Exception {
        CountDownLatch connected = new CountDownLatch(1);
        ZooKeeper client = new ZooKeeper(servers, timeout, event -> connected.countDown());
        connected.await();
        String id = "0x" + Long.toHexString(client.getSessionId());
        client.register(event -> {
            if (event.getState() == KeeperState.Expired) {
                System.out.println("EXPIRED " + id);
            }
        });
        System.out.println("OPENED " + id);
    }
}
