//! The answers hold for random scenarios, too.

mod conclusions;
