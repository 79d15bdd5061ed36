//! The backlog of one node. Requests are served in the order of their arrival.
//!
//! A node does not notice that a client has given up, and works on that request as on any other.
//! That is why a backlog can keep itself alive: the node is busy, but every reply comes too late.
//!
//! For example, a node serves 50 requests per second, and has a backlog of 100. A new request would
//! be served after 2 s. With a timeout of 1 s, it fails before that, and moves from `waiting` to
//! `abandoned`, where it still takes its share of the capacity.
//!
//! Requests flow like a fluid, so their numbers have fractions. Time advances in numbered *steps*.

use std::collections::VecDeque;

use smallvec::SmallVec;

use crate::clients::FailureCause;

/// Numbers or rates of requests: first attempts at index 0, first retries at index 1, and so on.
pub(super) type Attempts = SmallVec<f64, 4>;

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
    /// The abandoned and the waiting requests together. It is stored because every step needs it,
    /// and because a sum over the batches would not return to exactly 0, due to rounding.
    length: f64,
    done: f64,
}

impl RequestQueue {
    /// The requests that the node still has to serve.
    pub(super) fn length(&self) -> f64 {
        self.length
    }

    /// The requests that have been served or withdrawn so far.
    pub(super) fn done(&self) -> f64 {
        self.done
    }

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

    /// Adds this many `requests`, with first attempts and retries in the proportion of `rates`.
    ///
    /// Each step has only one batch. If the step has one already, the requests join it, and take
    /// its cause instead of `cause`.
    pub(super) fn admit(
        &mut self,
        requests: f64,
        rates: &Attempts,
        step: u64,
        cause: FailureCause,
    ) {
        let seconds_to_arrive = requests / total(rates);
        let batch = Batch::of_rates(rates, seconds_to_arrive, step, cause);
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
            // Serving them one by one could leave a tiny rest, due to rounding.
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
                for count in &mut first.attempts {
                    *count *= 1.0 - rest / waiting;
                }
                return;
            }
            rest -= waiting;
            self.waiting.pop_front();
        }
    }

    /// Serves up to this many of the requests whose clients have given up.
    pub(super) fn serve_abandoned(&mut self, requests: f64) {
        // Rounding can make `abandoned` differ from `length` although nothing else waits.
        let abandoned = if self.waiting.is_empty() { self.length } else { self.abandoned };
        self.serve(requests.min(abandoned));
    }

    /// The clients of the oldest batch give up, if it has arrived by `step`. The node still has to
    /// serve their requests.
    pub(super) fn abandon(&mut self, step: u64) -> Option<Batch> {
        let batch = self.pop_if_arrived_by(step)?;
        self.abandoned += total(&batch.attempts);
        Some(batch)
    }

    /// Like [`Self::abandon`], but for a node that requests do not reach, so that no work remains.
    pub(super) fn withdraw(&mut self, step: u64) -> Option<Batch> {
        let batch = self.pop_if_arrived_by(step)?;
        self.done += total(&batch.attempts);
        let waiting: f64 = self.waiting.iter().map(|batch| total(&batch.attempts)).sum();
        self.length = self.abandoned + waiting;
        Some(batch)
    }

    fn pop_if_arrived_by(&mut self, step: u64) -> Option<Batch> {
        if self.waiting.front()?.step <= step { self.waiting.pop_front() } else { None }
    }
}
