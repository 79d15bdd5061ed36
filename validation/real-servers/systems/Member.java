import akka.actor.ActorSystem;
import com.typesafe.config.ConfigFactory;
import java.io.File;

/** A member of an Akka cluster, with the settings of application.conf. */
public class Member {
    public static void main(String[] arguments) {
        ActorSystem.create("lab", ConfigFactory.load(ConfigFactory.parseFile(new File("application.conf"))));
    }
}
