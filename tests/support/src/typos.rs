//! Typos of one letter, for the tests of suggestions.

/// A word with a letter left out, doubled, replaced, or exchanged with the next. Each of the four
/// is made at another position.
pub fn typos_of(word: &str) -> Vec<String> {
    let letters = Vec::from_iter(word.chars());
    let last = letters.len() - 1;
    let mut typos = [(); 4].map(|()| letters.clone());
    typos[0].remove(letters.len() / 2);
    typos[1].insert(last, letters[last]);
    typos[2][0] = 'x';
    typos[3].swap(last / 3, last / 3 + 1);
    typos.into_iter().filter(|typo| *typo != letters).map(String::from_iter).collect()
}

/// Each outcome says whether a typo was corrected, and describes it. A few cannot be, because they
/// are another name, or as close to another name.
pub fn assert_nearly_all_corrected(sort: &str, outcomes: &[(bool, String)]) {
    const MIN_PERCENT: usize = 95;

    let missed = Vec::from_iter(outcomes.iter().filter(|(is_corrected, _)| !is_corrected));
    let corrected = outcomes.len() - missed.len();
    assert!(!outcomes.is_empty(), "{sort}");
    assert!(100 * corrected >= MIN_PERCENT * outcomes.len(), "{sort}: {missed:#?}");
}
