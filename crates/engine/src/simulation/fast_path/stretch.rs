//! Calculates the rounds of one exchange, and reports their heartbeats to the detectors.
//!
//! In each *round* of an exchange, a node sends one message to each receiver, which may reply. The
//! fast path *counts* a round, instead of simulating its events, if nothing is lost or late. A
//! *stretch* is a series of such rounds.
//!
//! [`Stretch::advance`] handles one batch of rounds in three steps:
//!
//! 1. It calculates when the messages are sent and arrive. Each list of arrivals ends before its
//!    first lost message.
//! 2. It finds the first round that is lost or late on any link.
//! 3. It reports the rounds before that one to the detectors, and drops the rest.
//!
//! For example, with an interval of 1 s, two receivers and no replies:
//!
//! ```text
//! round            0       1       2       3
//! sent           0.00    1.00    2.00    3.00
//! arrived at A   0.02    1.03    2.01    lost     3 rounds are in time
//! arrived at B   0.01    1.02    3.40             2 rounds are in time
//! ```
//!
//! Rounds 0 and 1 are counted. Round 2 is not over when round 3 starts, so it is left to the event
//! queue. Counting too few rounds is always safe: it only costs speed.
//!
//! The times of a batch are kept in [`RoundTimes`], in lists that are indexed by round, like the
//! rows above. Its `receivers` are in the same order as the `links` that the functions here take.
//!
//! Step 1 has two methods. If the next round starts whatever the replies do, it fills the table row
//! by row (*link by link*), which is faster. If the sender waits for a reply before it sets its
//! timer, it must go column by column (*round by round*).

use hbsim_base::units::{Span, Time};

use crate::monitoring::{FailureDetector, QuietPair};
use crate::network::{Precision, StableLink};
use crate::node_order::NodeIndex;
use crate::protocol::exchange::{IntervalStart, ReceiverTimes, ReplyMeaning, RoundDeadline};
use crate::protocol::rng::RandomByTime;
use crate::protocol::{Detector, Exchange, HeartbeatArrival, MissedReply, RoundTimes};

/// A stretch of time in which nothing interferes with an exchange.
pub(super) struct Stretch {
    pub exchange: Exchange,
    pub jitter: RandomByTime,
    /// The first round that is not counted yet.
    pub next: RoundStart,
    /// All messages and timers of a counted round come before this time.
    pub until: Time,
    /// A counted round takes less time than this.
    pub max_duration: Span,
    /// By when rounds must end to meet all timeouts that are known in advance. `deadline.first`
    /// applies to the round `next`, and moves on with it.
    pub deadline: RoundDeadline,
    /// Whether a detector adapts its timeout, as phi accrual does. It then needs every heartbeat,
    /// and not only the last one.
    pub detectors_learn: bool,
}

/// The start of a round.
#[derive(Clone, Copy)]
pub(super) struct RoundStart {
    pub time: Time,
    /// When the round would start without jitter.
    pub due: Time,
}

/// The link to one receiver. It is *quiet*: no fault changes it during the stretch.
pub(super) struct QuietLink<'a> {
    pub receiver: NodeIndex,
    /// Whether the receiver is up.
    pub is_up: bool,
    /// Set if each round begins with a handshake, there and back.
    pub handshake: Option<[StableLink<'a>; 2]>,
    /// From the sender to the receiver.
    pub outward: StableLink<'a>,
    /// Set if the receiver replies.
    pub back: Option<StableLink<'a>>,
    /// The observer and the node that it watches over this link. `None` if the observer is down.
    pub pair: Option<QuietPair>,
    /// When the last counted heartbeat arrives.
    pub last_heartbeat: Option<Time>,
}

impl QuietLink<'_> {
    /// The pair that gets the heartbeats of this link, unless the receiver is down.
    #[inline(always)]
    pub(super) fn pair_if_up(&self) -> Option<QuietPair> {
        if self.is_up { self.pair } else { None }
    }

    /// When the first message of a round arrives; `None` if a packet is lost.
    #[inline(always)]
    fn deliver(&self, start: Time) -> Option<Time> {
        let connected = match &self.handshake {
            Some([syn, syn_ack]) => syn_ack.deliver(syn.deliver(start)?)?,
            None => start,
        };
        self.outward.deliver(connected)
    }

    /// When the first messages of several rounds arrive, as in [`StableLink::arrivals`].
    fn arrivals(&self, starts: &[Time], precision: Precision, arrived: &mut Vec<Time>) {
        if self.handshake.is_none() {
            return self.outward.arrivals(starts, precision, arrived);
        }
        arrived.clear();
        arrived.extend(starts.iter().map_while(|start| self.deliver(*start)));
    }
}

impl Stretch {
    /// Calculates up to `max_rounds`, and reports them to the detectors. Stops before the first
    /// round that is lost or late. Afterwards, `rounds` contains only the counted rounds.
    pub(super) fn advance<D: Detector>(
        &mut self,
        max_rounds: usize,
        links: &mut [QuietLink<'_>],
        rounds: &mut RoundTimes,
        detectors: &mut [FailureDetector<D>],
    ) {
        self.calculate_times(max_rounds, links, rounds);
        let in_time = self.rounds_in_time_on_all_links(links, rounds);
        let count = self.report_rounds(in_time, links, rounds, detectors);

        if count > 0 {
            self.report_misses(links, &rounds.sent[..count], detectors);
            self.deadline.first = rounds.sent[count - 1] + self.deadline.after_previous;
            self.next = self.first_uncounted_round(count, rounds);
        }

        rounds.sent.truncate(count);
        for receiver in &mut rounds.receivers {
            receiver.arrived.truncate(count);
            receiver.replied.truncate(count);
        }
    }

    // Step 1: when messages are sent and arrive.

    /// Fills `rounds`. Its list `sent` also gets the start of the round after the last complete
    /// one. The last arrival of a round can be a mere upper bound, until [`make_exact`] is called.
    fn calculate_times(&self, max_rounds: usize, links: &[QuietLink<'_>], rounds: &mut RoundTimes) {
        rounds.sent.clear();
        rounds.sent.push(self.next.time);

        match self.exchange.interval_start {
            IntervalStart::Reply | IntervalStart::Announcement => {
                match (links, &mut rounds.receivers[..]) {
                    // Both arms do the same. In the first, the compiler knows that there is only
                    // one link, as is usual, and removes the loop over the links.
                    (links @ [_], receivers @ [_]) => self.calculate_round_by_round(
                        max_rounds,
                        links,
                        receivers,
                        &mut rounds.sent,
                    ),
                    (links, receivers) => self.calculate_round_by_round(
                        max_rounds,
                        links,
                        receivers,
                        &mut rounds.sent,
                    ),
                }
            }
            IntervalStart::Due | IntervalStart::AfterSending(_) => {
                self.calculate_link_by_link(max_rounds, links, rounds)
            }
        }
    }

    /// Calculates the starts of all rounds first, and then the messages of one link after the
    /// other. That requires a schedule that does not depend on replies.
    fn calculate_link_by_link(
        &self,
        max_rounds: usize,
        links: &[QuietLink<'_>],
        rounds: &mut RoundTimes,
    ) {
        let intervals_left =
            (self.until - self.next.time).nanos() / self.exchange.period.interval.nanos();
        let round_count = (intervals_left + 1).min(max_rounds as u64) as usize;
        rounds.sent.resize(round_count + 1, self.next.time);
        self.fill_later_starts(&mut rounds.sent[1..]);

        // Upper bounds are enough, unless a detector or the protocol reads every arrival.
        let reads_every_arrival = self.detectors_learn || self.exchange.protocol_timeout.is_some();
        let precision = if reads_every_arrival { Precision::Exact } else { Precision::UpperBound };
        let mut sent = &rounds.sent[..round_count];
        for (link, receiver) in links.iter().zip(&mut rounds.receivers) {
            // The latency of a reply depends on the exact time at which it is sent.
            let outward_precision = if link.back.is_some() { Precision::Exact } else { precision };
            link.arrivals(sent, outward_precision, &mut receiver.arrived);
            // Rounds after a lost message are not counted, so the other links can skip them.
            sent = &sent[..receiver.arrived.len()];
            match &link.back {
                Some(back) => back.arrivals(&receiver.arrived, precision, &mut receiver.replied),
                None => receiver.replied.clear(),
            }
        }
    }

    /// Calculates the starts of the rounds that follow `self.next`.
    #[inline(always)]
    fn fill_later_starts(&self, starts: &mut [Time]) {
        if self.is_regular() {
            let mut nanos = self.next.time.nanos();
            for start in starts {
                // Cannot overflow: it is at most one interval after the run. Without the check, the
                // loop is vectorized.
                nanos = nanos.wrapping_add(self.exchange.period.interval.nanos());
                *start = Time::from_nanos(nanos);
            }
        } else {
            let mut round = self.next;
            for start in starts {
                round = self.next_start(round);
                *start = round.time;
            }
        }
    }

    /// Calculates one round after the other, for a schedule that waits for a reply. Stops at the
    /// first message that does not arrive. That round then has no end, and so is not counted.
    #[inline(always)]
    fn calculate_round_by_round(
        &self,
        max_rounds: usize,
        links: &[QuietLink<'_>],
        receivers: &mut [ReceiverTimes],
        starts: &mut Vec<Time>,
    ) {
        for receiver in &mut *receivers {
            receiver.arrived.clear();
            receiver.replied.clear();
        }

        let Exchange { period, interval_start, .. } = self.exchange;
        let mut sent = self.next.time;
        while starts.len() <= max_rounds && sent < self.until {
            let mut arrival_on_last_link = sent;
            let mut first_reply = Time::NEVER;
            for (link_number, link) in links.iter().enumerate() {
                let receiver = &mut receivers[link_number];
                let Some(arrival) = link.deliver(sent) else { return };
                arrival_on_last_link = arrival;
                receiver.arrived.push(arrival);
                if let Some(back) = &link.back {
                    let Some(replied) = back.deliver(arrival) else { return };
                    receiver.replied.push(replied);
                    first_reply = first_reply.min(replied);
                }
            }

            sent = if first_reply == Time::NEVER {
                // Nobody replies, so the interval begins when the probe times out.
                let Some(timeout) = self.probe_timeout() else { return };
                let timed_out = sent + timeout;
                self.with_jitter(timed_out + period.interval, timed_out.just_after())
            } else if interval_start == IntervalStart::Announcement {
                // The receiver draws the interval when the heartbeat arrives. Announcements
                // require a single monitor, so the last link is the only one.
                first_reply + period.draw(self.jitter.at(arrival_on_last_link))
            } else {
                self.with_jitter(first_reply + period.interval, first_reply)
            };
            starts.push(sent);
        }
    }

    /// Whether rounds start exactly one interval apart.
    fn is_regular(&self) -> bool {
        let Exchange { period, interval_start, .. } = self.exchange;
        interval_start == IntervalStart::Due
            && period.jitter.is_none()
            && self.next.time == self.next.due
    }

    /// The start of the next round, for `Due` and `AfterSending`, which do not depend on replies.
    #[inline(always)]
    fn next_start(&self, start: RoundStart) -> RoundStart {
        let period = &self.exchange.period;
        if let IntervalStart::AfterSending(delay) = self.exchange.interval_start {
            let scheduled_at = start.time + delay;
            let due = scheduled_at + period.interval;
            return RoundStart { time: self.with_jitter(due, scheduled_at), due };
        }
        let due = period.next_due(start.due, start.time);
        RoundStart { time: self.with_jitter(due, start.time), due }
    }

    /// When a timer expires that the event loop would set at `scheduled_at`. That time selects the
    /// random number for the jitter, so it must be exactly the same as in the event loop.
    #[inline(always)]
    fn with_jitter(&self, due: Time, scheduled_at: Time) -> Time {
        self.exchange.period.with_jitter(due, scheduled_at, || self.jitter.at(scheduled_at))
    }

    /// The start of the round after the first `count`.
    fn first_uncounted_round(&self, count: usize, rounds: &RoundTimes) -> RoundStart {
        let Exchange { period, interval_start, .. } = self.exchange;
        let time = rounds.sent[count];
        // Other schedules use the due time only to tell their timers apart.
        if interval_start != IntervalStart::Due || self.is_regular() {
            return RoundStart { time, due: time };
        }

        // Due times are not stored by round, so the schedule is followed again.
        let mut due = self.next.due;
        for sent in &rounds.sent[..count] {
            due = period.next_due(due, *sent);
        }
        RoundStart { time, due }
    }

    // Step 2: which rounds are in time.

    #[inline(always)]
    fn rounds_in_time_on_all_links(&self, links: &[QuietLink<'_>], rounds: &RoundTimes) -> usize {
        let in_time = links.iter().zip(&rounds.receivers).map(|(link, receiver)| {
            let ends = if link.back.is_some() { &receiver.replied } else { &receiver.arrived };
            self.rounds_in_time(&rounds.sent, ends)
        });
        in_time.min().unwrap_or(0)
    }

    /// How many rounds of one link can be counted. `ends` has the arrival of the last message of
    /// each round, up to the first loss. `sent` also has the start of the following round.
    fn rounds_in_time(&self, sent: &[Time], ends: &[Time]) -> usize {
        let meets_first_deadline = ends.first().is_none_or(|end| *end <= self.deadline.first);
        let first_late = if self.is_regular() && meets_first_deadline {
            self.first_late_regular_round(sent, ends)
        } else {
            self.first_late_round(sent, ends)
        };
        let complete_rounds = ends.len().min(sent.len() - 1);
        let count = first_late.unwrap_or(complete_rounds);

        // The last counted round must be over within the stretch, including its reply timeout.
        // These rounds do not overlap, so if one is over, all before it are. Only those at the very
        // end of the stretch are not, so the search goes backwards.
        let timeout = self.exchange.reply.and_then(|reply| reply.timeout).unwrap_or_default();
        let ends_in_stretch =
            |round: &usize| ends[*round].max((sent[*round] + timeout).just_after()) < self.until;
        (0..count).rfind(ends_in_stretch).map_or(0, |last| last + 1)
    }

    /// The first round that overlaps the next one, misses its deadline, or takes too long.
    #[inline(always)]
    fn first_late_round(&self, sent: &[Time], ends: &[Time]) -> Option<usize> {
        let mut deadline = self.deadline.first;
        for (round, ((&start, &next_start), &end)) in
            sent.iter().zip(&sent[1..]).zip(ends).enumerate()
        {
            if end >= next_start || end > deadline || duration(start, end) >= self.max_duration {
                return Some(round);
            }
            deadline = start + self.deadline.after_previous;
        }
        None
    }

    /// A faster [`Self::first_late_round`] for rounds that start exactly one interval apart. Its
    /// three conditions then become one limit on the duration. For example, with an interval of
    /// 1 s and a timeout of 1.2 s, each round has 0.2 s until its deadline.
    ///
    /// It is slightly stricter, which is safe. A round that ends exactly at its deadline is late
    /// here. And round 0 gets the same limit, besides its own deadline, which the caller checks.
    #[inline(always)]
    fn first_late_regular_round(&self, sent: &[Time], ends: &[Time]) -> Option<usize> {
        let interval = self.exchange.period.interval;
        let until_deadline = self.deadline.after_previous.max(interval) - interval;
        let limit = self.max_duration.min(interval).min(until_deadline);
        sent.iter().zip(ends).position(|(sent, end)| duration(*sent, *end) >= limit)
    }

    // Step 3: what the detectors learn.

    /// Reports the heartbeats of the first `in_time` rounds, and returns how many rounds are
    /// counted. That is fewer if one misses a deadline that was not known in advance.
    #[inline(always)]
    fn report_rounds<D: Detector>(
        &self,
        in_time: usize,
        links: &mut [QuietLink<'_>],
        rounds: &mut RoundTimes,
        detectors: &mut [FailureDetector<D>],
    ) -> usize {
        if self.detectors_learn {
            // Each heartbeat moves the deadline that the next one must meet.
            for round in 0..in_time {
                if !self.meets_deadlines(round, links, rounds, detectors) {
                    return round;
                }
                self.report_heartbeats(round, links, rounds, detectors);
            }
        } else if let Some(last) = in_time.checked_sub(1) {
            // A fixed timeout depends only on the last heartbeat, so only that must be exact.
            make_exact(last, links, rounds);
            self.report_heartbeats(last, links, rounds, detectors);
        }
        in_time
    }

    /// After this time, the reply to a probe counts as missed.
    fn probe_timeout(&self) -> Option<Span> {
        let reply = self.exchange.reply?;
        if reply.meaning == ReplyMeaning::Reply { reply.timeout } else { None }
    }

    /// The heartbeat of a round on the link with this number.
    #[inline(always)]
    fn heartbeat(&self, round: usize, link_number: usize, rounds: &RoundTimes) -> HeartbeatArrival {
        let receiver = &rounds.receivers[link_number];
        let started = rounds.sent[round];
        let delivered = receiver.arrived[round];

        match self.exchange.reply.map(|reply| reply.meaning) {
            // The sign of life is the first message.
            None | Some(ReplyMeaning::Acknowledgement) => HeartbeatArrival {
                sent: started,
                arrived: delivered,
                counts_from: delivered,
                exchange_started: started,
            },
            // The sign of life is the reply, which is sent when the first message arrives.
            Some(meaning @ (ReplyMeaning::Reply | ReplyMeaning::Heartbeat)) => HeartbeatArrival {
                sent: delivered,
                arrived: receiver.replied[round],
                counts_from: receiver.replied[round],
                exchange_started: if meaning == ReplyMeaning::Reply { started } else { delivered },
            },
        }
    }

    /// Whether all heartbeats of a round arrive by the present deadlines of all detectors.
    fn meets_deadlines<D: Detector>(
        &self,
        round: usize,
        links: &[QuietLink<'_>],
        rounds: &RoundTimes,
        detectors: &[FailureDetector<D>],
    ) -> bool {
        for (link_number, link) in links.iter().enumerate() {
            let Some(pair) = link.pair_if_up() else { continue };
            let arrived = self.heartbeat(round, link_number, rounds).arrived;
            if !detectors.iter().all(|detector| arrived <= pair.plain_deadline(detector)) {
                return false;
            }
        }
        true
    }

    /// Reports the heartbeats of a round to all detectors.
    #[inline]
    fn report_heartbeats<D: Detector>(
        &self,
        round: usize,
        links: &mut [QuietLink<'_>],
        rounds: &RoundTimes,
        detectors: &mut [FailureDetector<D>],
    ) {
        for (link_number, link) in links.iter_mut().enumerate() {
            let Some(pair) = link.pair_if_up() else { continue };
            let heartbeat = self.heartbeat(round, link_number, rounds);
            let announced_interval = (self.exchange.interval_start == IntervalStart::Announcement)
                .then(|| rounds.sent[round + 1] - rounds.receivers[link_number].replied[round]);
            for detector in &mut *detectors {
                pair.count_heartbeat(detector, heartbeat, announced_interval);
            }
            link.last_heartbeat = Some(heartbeat.arrived);
        }
    }

    /// Reports a missed reply for each probe to a receiver that is down.
    fn report_misses<D: Detector>(
        &self,
        links: &[QuietLink<'_>],
        sent: &[Time],
        detectors: &mut [FailureDetector<D>],
    ) {
        let Some(timeout) = self.probe_timeout() else { return };
        for pair in links.iter().filter(|link| !link.is_up).filter_map(|link| link.pair) {
            for detector in &mut *detectors {
                let misses = sent
                    .iter()
                    .map(|&sent| MissedReply { requested_at: sent, since: sent + timeout });
                pair.count_misses(detector, misses);
            }
        }
    }
}

/// How long a round takes. No round ends before it starts, so this needs no overflow check.
#[inline]
fn duration(start: Time, end: Time) -> Span {
    Span::from_nanos(end.nanos().wrapping_sub(start.nanos()))
}

/// Calculates the exact end of a round on each link. Only the last message of a round can have
/// been calculated with [`Precision::UpperBound`].
fn make_exact(round: usize, links: &[QuietLink<'_>], rounds: &mut RoundTimes) {
    for (link, receiver) in links.iter().zip(&mut rounds.receivers) {
        match &link.back {
            Some(back) => receiver.replied[round] = back.arrival(receiver.arrived[round]),
            // With a handshake, all arrivals are exact already.
            None if link.handshake.is_some() => (),
            None => receiver.arrived[round] = link.outward.arrival(rounds.sent[round]),
        }
    }
}
