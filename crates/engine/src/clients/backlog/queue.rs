//! The backlog of one node. Requests are served in the order of their arrival.
//!
//! A node does not notice that a client has given up, and works on that request as on any other.
//! That is why a backlog can keep itself alive: the node is busy, but every reply comes too late.
//!
//! For example, a node serves 50 requests per second, and has a backlog of 100. A new request would
//! be served after 2 s. With a timeout of 1 s, it fails before that, and moves from `waiting` to
//! `abandoned`, where it still takes its share of the capacity.

use std::collections::VecDeque;

use smallvec::SmallVec;

use crate::clients::FailureCause;

/// Numbers or rates of requests: first attempts at index 0, first retries at index 1, and so on.
pub(super) type Attempts = SmallVec<[f64; 4]>;

/// The requests that have reached a node in one step.
#[derive(Clone)]
pub(super) struct Batch {
    pub step: u64,
    pub attempts: Attempts,
    /// Why they fail, if they do.
    pub cause: FailureCause,
}

impl Batch {
    /// The requests that arrive at these rates in some seconds.
    pub(super) fn of_rates(
        rates: &Attempts,
        seconds: f64,
        step: u64,
        cause: FailureCause,
    ) -> Batch {
        Batch { step, attempts: rates.iter().map(|rate| rate * seconds).collect(), cause }
    }
}

pub(super) fn total(attempts: &[f64]) -> f64 {
    attempts.iter().sum()
}

#[derive(Clone, Default)]
pub(super) struct RequestQueue {
    /// The requests at the head of the queue, whose clients have given up.
    abandoned: f64,
    /// The requests behind them, for which clients still wait, the oldest first.
    waiting: VecDeque<Batch>,
    /// The abandoned and the waiting requests together, apart from errors of rounding. Serving
    /// `length` requests makes it exactly 0, and drops what rounding has left of the others.
    pub length: f64,
    /// The requests that were served, or have timed out without leaving work. Those that
    /// `fail_all` removes do not count.
    pub done: f64,
}

impl RequestQueue {
    /// Whether there is neither work, nor a batch that could time out.
    pub(super) fn is_empty(&self) -> bool {
        self.length == 0.0 && self.waiting.is_empty()
    }

    /// Empties the queue. Returns the requests for which clients still waited.
    pub(super) fn fail_all(&mut self, cause: FailureCause) -> Vec<Batch> {
        self.abandoned = 0.0;
        self.length = 0.0;
        self.waiting.drain(..).map(|batch| Batch { cause, ..batch }).collect()
    }

    /// Adds a batch of this many `requests`. The sum of its attempts can differ by rounding.
    pub(super) fn admit(&mut self, batch: Batch, requests: f64) {
        self.length += requests;
        if let Some(last) = self.waiting.back_mut()
            && last.step == batch.step
        {
            for (waiting, new) in last.attempts.iter_mut().zip(batch.attempts) {
                *waiting += new;
            }
        } else {
            self.waiting.push_back(batch);
        }
    }

    /// Serves this many requests, the oldest first.
    pub(super) fn serve(&mut self, requests: f64) {
        self.done += requests;
        self.length -= requests;
        if self.length == 0.0 {
            self.abandoned = 0.0;
            self.waiting.clear();
            return;
        }

        // The abandoned requests are the oldest, so they use up the capacity first.
        let in_vain = requests.min(self.abandoned);
        self.abandoned -= in_vain;

        let mut rest = requests - in_vain;
        while rest > 0.0
            && let Some(first) = self.waiting.front_mut()
        {
            let waiting = total(&first.attempts);
            if rest < waiting {
                for requests in &mut first.attempts {
                    *requests *= 1.0 - rest / waiting;
                }
                return;
            }
            rest -= waiting;
            self.waiting.pop_front();
        }
    }

    /// Takes out the oldest batch if it has arrived in `step` or earlier, because its clients give
    /// up. With `leaves_work`, the node still has to serve its requests.
    pub(super) fn time_out(&mut self, step: u64, leaves_work: bool) -> Option<Batch> {
        if self.waiting.front()?.step > step {
            return None;
        }

        let batch = self.waiting.pop_front()?;
        if leaves_work {
            self.abandoned += total(&batch.attempts);
        } else {
            self.done += total(&batch.attempts);
            let waiting: f64 = self.waiting.iter().map(|batch| total(&batch.attempts)).sum();
            self.length = self.abandoned + waiting;
        }
        Some(batch)
    }
}
