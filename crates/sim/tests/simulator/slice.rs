//! The slices of long tests leave no case out for good.

use hbsim_test_support::slice::choose;

#[test]
fn many_slices_cover_all_cases() {
    let mut chosen: Vec<u32> = (0..100).flat_map(|number| choose(number, 5, 0..40)).collect();
    assert_eq!(chosen.len(), 500);
    chosen.sort_unstable();
    chosen.dedup();
    assert_eq!(chosen, Vec::from_iter(0..40));
}
