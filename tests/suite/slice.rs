//! Some long tests have cases for hours. They run a fixed slice of them, so that the same files always
//! give the same result. `HBSIM_SLICE` chooses another slice by its number, or `all` cases.
//!
//! A slice finds gross errors. It is too small to judge a share such as 5 %.

use hbsim::internals::mix;

/// The number of the slice; `None` for all cases.
fn number() -> Option<u64> {
    match std::env::var("HBSIM_SLICE").as_deref() {
        Ok("all") => None,
        Ok(text) => Some(text.parse().expect("HBSIM_SLICE is a whole number, or all")),
        Err(_) => Some(0),
    }
}

pub(crate) fn is_exhaustive() -> bool {
    number().is_none()
}

/// So many of the cases, or all of them if the run is exhaustive.
pub(crate) fn slice<T>(size: usize, cases: impl IntoIterator<Item = T>) -> Vec<T> {
    match number() {
        Some(number) => choose(number, size, cases),
        None => cases.into_iter().collect(),
    }
}

fn choose<T>(number: u64, size: usize, cases: impl IntoIterator<Item = T>) -> Vec<T> {
    let mut shuffled: Vec<(u64, T)> = (0..).zip(cases).collect();
    shuffled.sort_by_key(|(position, _)| mix(mix(number) ^ position));
    shuffled.into_iter().take(size).map(|(_, case)| case).collect()
}

#[test]
fn many_slices_cover_all_cases() {
    let mut chosen: Vec<u32> = (0..100).flat_map(|number| choose(number, 5, 0..40)).collect();
    assert_eq!(chosen.len(), 500);
    chosen.sort_unstable();
    chosen.dedup();
    assert_eq!(chosen, Vec::from_iter(0..40));
}
