import java.lang.ref.Reference;
import java.util.Random;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.ThreadLocalRandom;
import org.apache.zookeeper.Watcher.Event.KeeperState;
import org.apache.zookeeper.ZooKeeper;

/**
 * Holds ZooKeeper sessions while jobs of random size fill a tight heap. It never calls System.gc().
 * Arguments: megabytes of its cache, megabytes of the largest job, mean seconds between jobs, session timeouts.
 */
public class Service {
    /** One server under three addresses, because a client waits longer if it knows only one. */
    static final String SERVERS = "127.0.0.1:2181,127.0.0.2:2181,127.0.0.3:2181";
    /** The sizes of jobs are log-normal. */
    static final double MEDIAN_JOB_MB = 25, SIGMA = 0.8;
    static final int ITEM_BYTES = 24, LISTS = 50_000;
    /** With its header, such an array takes one kilobyte. */
    static final int GARBAGE_BYTES = 1008;

    static final Random random = new Random();
    static volatile Object garbage;

    static final class Item {
        Item next, other;
        int value;
    }

    public static void main(String[] arguments) throws Exception {
        Item[] cache = allocate(Integer.parseInt(arguments[0]));
        int largestJob = Integer.parseInt(arguments[1]);
        int secondsBetweenJobs = Integer.parseInt(arguments[2]);
        for (String timeout : arguments[3].split(",")) {
            new Thread(() -> holdSessions(Integer.parseInt(timeout))).start();
        }

        while (true) {
            Thread.sleep((long) (random.nextExponential() * secondsBetweenJobs * 1000));
            double megabytes;
            do {
                megabytes = MEDIAN_JOB_MB * Math.exp(SIGMA * random.nextGaussian());
            } while (megabytes > largestJob);
            runJob(megabytes);
            Reference.reachabilityFence(cache);
        }
    }

    static void runJob(double megabytes) {
        Item[] job = allocate(megabytes);
        for (int kilobyte = 0; kilobyte < megabytes * 1024; kilobyte++) {
            garbage = new byte[GARBAGE_BYTES];
        }
        Reference.reachabilityFence(job);
    }

    /** Lists that are scattered over the heap take long to collect. */
    static Item[] allocate(double megabytes) {
        Item[] lists = new Item[LISTS];
        for (long count = 0; count < megabytes * 1024 * 1024 / ITEM_BYTES; count++) {
            Item item = new Item();
            int list = ThreadLocalRandom.current().nextInt(LISTS);
            item.next = lists[list];
            lists[list] = item;
        }
        return lists;
    }

    /** Opens a new session whenever one has expired. */
    static void holdSessions(int timeout) {
        while (true) {
            CountDownLatch connected = new CountDownLatch(1);
            CountDownLatch expired = new CountDownLatch(1);
            try (ZooKeeper client = new ZooKeeper(SERVERS, timeout, event -> {
                if (event.getState() == KeeperState.SyncConnected) {
                    connected.countDown();
                } else if (event.getState() == KeeperState.Expired) {
                    expired.countDown();
                }
            })) {
                connected.await();
                System.out.println("OPENED 0x" + Long.toHexString(client.getSessionId()) + " " + timeout);
                expired.await();
                Thread.sleep(random.nextInt(timeout / 3));
            } catch (Exception error) {
                throw new IllegalStateException(error);
            }
        }
    }
}
