//! Some long tests have cases for hours. They run a fixed slice of them, so that the same files always
//! give the same result. `HBSIM_SLICE` chooses another slice by its number, or `all` cases.
//!
//! A slice finds gross errors. It is too small to judge a share such as 5 %.

use hbsim_engine::protocol::mix;

/// The number of the slice; `None` for all cases.
fn number() -> Option<u64> {
    match std::env::var("HBSIM_SLICE").as_deref() {
        Ok("all") => None,
        Ok(text) => Some(text.parse().expect("HBSIM_SLICE is a whole number, or all")),
        Err(_) => Some(0),
    }
}

/// Whether all cases run.
pub fn is_exhaustive() -> bool {
    number().is_none()
}

/// So many of the cases, or all of them if the run is exhaustive.
pub fn slice<T>(size: usize, cases: impl IntoIterator<Item = T>) -> Vec<T> {
    match number() {
        Some(number) => choose(number, size, cases),
        None => cases.into_iter().collect(),
    }
}

/// The slice with this number.
pub fn choose<T>(number: u64, size: usize, cases: impl IntoIterator<Item = T>) -> Vec<T> {
    let mut shuffled: Vec<(u64, T)> = (0..).zip(cases).collect();
    shuffled.sort_by_key(|(position, _)| mix(mix(number) ^ position));
    shuffled.into_iter().take(size).map(|(_, case)| case).collect()
}
