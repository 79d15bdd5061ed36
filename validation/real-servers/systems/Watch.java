import com.typesafe.config.ConfigFactory;
import org.apache.pekko.actor.*;

/**
 * Pekko's remote death watch with its default settings.
 *
 * <p>With an address and a port, this is the subject. With a further address and a count, so many
 * actor systems watch the subject at that address.
 */
public class Watch extends AbstractActor {
    /** The watchers start within this time, which gives their heartbeats random phases. */
    static final int INTERVAL_MS = 1000;

    @Override
    public Receive createReceive() {
        return receiveBuilder()
            .match(String.class, path -> getContext().actorSelection(path).tell(new Identify(0), getSelf()))
            .match(ActorIdentity.class, found -> found.getActorRef().ifPresent(this::watch))
            .match(Terminated.class, gone -> say("DEAD"))
            .build();
    }

    void watch(ActorRef subject) {
        getContext().watch(subject);
        say("WATCHING");
    }

    void say(String event) {
        System.out.println(event + " " + getContext().getSystem().name());
    }

    static ActorRef start(String name, String address, int port) {
        String config = """
            pekko.loglevel = OFF
            pekko.stdout-loglevel = OFF
            pekko.actor.provider = remote
            pekko.remote.use-unsafe-remote-features-outside-cluster = on
            pekko.remote.artery.canonical { hostname = "%s", port = %d }
            """.formatted(address, port);
        ActorSystem system = ActorSystem.create(name, ConfigFactory.load(ConfigFactory.parseString(config)));
        return system.actorOf(Props.create(Watch.class), "actor");
    }

    public static void main(String[] arguments) throws InterruptedException {
        String address = arguments[0];
        int port = Integer.parseInt(arguments[1]);
        if (arguments.length == 2) {
            start("subject", address, port);
            System.out.println("OPEN subject");
            return;
        }

        String subject = "pekko://subject@" + arguments[2] + ":" + port + "/user/actor";
        for (int number = 0; number < Integer.parseInt(arguments[3]); number++) {
            Thread.sleep((long) (Math.random() * INTERVAL_MS));
            start("watcher" + number, address, port + number).tell(subject, ActorRef.noSender());
        }
    }
}
