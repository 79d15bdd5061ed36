// An idle MQTT client whose status is "1" while it is connected. Its last will sets it to "0".
// Usage: member NAME OWN_ADDRESS BROKER
//
// This is C23 without nullptr and constexpr, which the GCC 12 of Debian 12 lacks.

#include <mosquitto.h>
#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>

// The two times are those of mosquitto.toml.
enum { KEEPALIVE_S = 10, RECONNECT_DELAY_S = 6, PORT = 1883, AT_LEAST_ONCE = 1 };

static char topic[64];

static void on_connect(struct mosquitto *client, void *, int refused) {
    if (!refused) {
        mosquitto_publish(client, NULL, topic, 1, "1", AT_LEAST_ONCE, true);
    }
}

int main(int count, char **arguments) {
    if (count != 4) {
        fputs("usage: member NAME OWN_ADDRESS BROKER\n", stderr);
        return EXIT_FAILURE;
    }
    const char *name = arguments[1], *own_address = arguments[2], *broker = arguments[3];
    snprintf(topic, sizeof topic, "status/%s", name);

    mosquitto_lib_init();
    struct mosquitto *client = mosquitto_new(name, true, NULL);
    mosquitto_will_set(client, topic, 1, "0", AT_LEAST_ONCE, true);
    mosquitto_connect_callback_set(client, on_connect);
    mosquitto_reconnect_delay_set(client, RECONNECT_DELAY_S, RECONNECT_DELAY_S, false);
    for (;;) {
        if (mosquitto_connect_bind(client, broker, PORT, KEEPALIVE_S, own_address) == MOSQ_ERR_SUCCESS) {
            mosquitto_loop_forever(client, -1, 1);
        }
        sleep(RECONNECT_DELAY_S);
    }
}
