"""A leader holds a lease from a majority. The guide "A protocol of your own" hunts the bug in it."""

from typing import Any

from hbsim_protocol import ByProtocol, Host, Node, Seconds, run

# A leader gives up after this share of its lease, so that it is gone before its voters are free.
SAFE_SHARE = 0.9


class Election(Node):
    elects_leader = True
    interval = Seconds(1)
    lease = Seconds(3)
    first_vote_after = Seconds(0)

    def detection(self, nodes: int) -> ByProtocol:
        return ByProtocol(self.lease)

    def start(self, host: Host) -> None:
        self.round = host.stored or 0
        self.asked_at = host.now
        self.voters: set[int] = set()
        self.round_of_lease: int | None = None
        # A vote is the promise to vote for no other node during one lease.
        self.voted_for: int | None = None
        self.bound_until = host.now + self.first_vote_after
        host.set_timer(self.lease + self.interval * host.phase, "ask")

    def on_timer(self, host: Host, timer: str | int) -> None:
        if timer == "ask":
            if self.round_of_lease is not None or host.now >= self.bound_until:
                self.ask_for_votes(host)
            host.set_timer(self.interval * host.random.uniform(0.7, 1), "ask")
        elif timer == self.round_of_lease:
            self.round_of_lease = None
            host.set_role("follower")

    def ask_for_votes(self, host: Host) -> None:
        if self.round_of_lease is None:
            host.set_role("candidate")
        self.round += 1
        host.store(self.round)
        self.asked_at = host.now
        self.voters = {host.me}
        self.promise(host, host.me)

        for node in range(host.nodes):
            if node != host.me:
                host.send(node, {"kind": "ask", "round": self.round})

    def promise(self, host: Host, candidate: int) -> None:
        self.voted_for = candidate
        self.bound_until = host.now + self.lease

    def on_packet(self, host: Host, sender: int, packet: dict[str, Any]) -> None:
        if packet["kind"] == "ask":
            if sender == self.voted_for or host.now >= self.bound_until:
                self.promise(host, sender)
                host.send(sender, {"kind": "vote", "round": packet["round"]})
        elif packet["round"] == self.round and host.me in self.voters:
            self.voters.add(sender)
            rest_of_lease = self.asked_at + SAFE_SHARE * self.lease - host.now
            if len(self.voters) > host.nodes / 2 and rest_of_lease > 0:
                self.round_of_lease = self.round
                host.set_role("leader")
                host.set_timer(rest_of_lease, self.round)


run(Election, "election")
