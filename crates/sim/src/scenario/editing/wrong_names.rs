//! Suggestions for a key or a kind that a user has guessed.
//!
//! The reader of a table only knows the names in it, but this module knows all tables. It tries
//! four steps, and the first that has an answer wins:
//!
//! | step | the guess is                        | for example              | leads to      |
//! |------|-------------------------------------|--------------------------|---------------|
//! | 1    | exactly a word from other tools     | `rtt` in `[network]`     | `latency`     |
//! | 2    | a real name in the wrong place      | `loss` in `[cluster]`    | `[network]`   |
//! | 3    | a typo                              | `intreval`               | `interval`    |
//! | 4    | made of words that the search finds | `max_sample_size` of phi | `window`      |
//!
//! A wrong suggestion is worse than none, so the search gives up if several names fit equally well.
//! The help of the reader, which says what is valid, follows the suggestion.

mod foreign_words;
#[cfg(test)]
mod tests;

use hbsim_base::config::{Document, closest_match, has_words, without_item_numbers};
use hbsim_base::error::{Diagnostic, MisfitCause, printable};

use super::keys::{ALL_KEYS, DeclaredKey};
pub use foreign_words::advice_on_foreign_word;
use foreign_words::rows_for;

/// Gives the error about a wrong name a suggestion. A key of another kind also gets the cause
/// `Unused`, so that a sweep can drop it. Such a key ends at step 2, and costs the sweep no search.
pub(crate) fn explain(error: &mut Diagnostic, document: &Document) {
    let Some(wrong) = &error.wrong_name else { return };
    let declared_as = &without_item_numbers(&wrong.table);
    let kind = document.text_at(&format!("{}.kind", wrong.table)).unwrap_or_default();
    let table = WrittenTable { document, path: &wrong.table, declared_as, kind };

    let suggestion = if let Some(key) = &wrong.key {
        let other_kinds = table.kinds_with(key);
        if let Some(misfit) = &mut error.misfit
            && !other_kinds.is_empty()
        {
            misfit.cause = MisfitCause::Unused;
        }
        table.suggest_key(key, &other_kinds, wrong.is_typo)
    } else {
        table.suggest_kind()
    };

    if suggestion.is_some() && wrong.is_typo {
        error.help = None;
    }
    error.suggestion = suggestion;
}

/// The table of a scenario in which a name is wrong.
struct WrittenTable<'a> {
    document: &'a Document,
    /// Such as `faults.2`; empty at the top of the file.
    path: &'a str,
    /// Such as `faults`.
    declared_as: &'a str,
    /// Its `kind` as it is written; empty if it has none.
    kind: &'a str,
}

impl WrittenTable<'_> {
    /// What an unknown key can mean. The table would have it with one of the `other_kinds`.
    fn suggest_key(&self, guess: &str, other_kinds: &[&str], is_typo: bool) -> Option<String> {
        let is_top = self.path.is_empty();
        let places = if is_top { ["top", ""] } else { [self.declared_as, self.kind] };

        // 1. A word from other tools.
        if let Some(advice) = advice_on_foreign_word(guess, &places) {
            return Some(advice);
        }

        // 2. A key of another kind, or of another table.
        if matches!(other_kinds, ["surge" | "replay"]) {
            // The `factor` of a slow node is no surge of clients, nor a clock's `offset` a replay.
            return None;
        }
        if !other_kinds.is_empty() {
            let kinds = other_kinds.join("\" or \"");
            return Some(format!("delete it, or set {}.kind to \"{kinds}\"", self.path));
        }
        if let Some(suggestion) = self.suggest_elsewhere(guess) {
            return Some(suggestion);
        }

        // 3. A typo. The reader has corrected those in this table. But an option can name any key
        // without its table, and such a key lands at the top.
        if is_typo {
            return None;
        }
        let all_names = ALL_KEYS.iter().map(|key| key.declaration.name);
        if is_top && let Some(name) = closest_match(guess, all_names) {
            return self.suggest_elsewhere(name);
        }

        // 4. The parts of the guess.
        let mut found = foreign_parts(guess, &places);
        for key in ALL_KEYS.iter().filter(|key| self.fits_kind(key)) {
            let name = key.declaration.name;
            let has_name = has_words(guess, name);
            let is_described = has_words(&format!("{name} {}", subject(key)), guess);
            let is_meant = if key.table == self.declared_as {
                has_name || is_described
            } else {
                // Other tables have many keys, so their description alone is not enough.
                key.is_usual() && is_described && (has_name || has_words(name, guess))
            };
            if is_meant {
                found.push((
                    Fit { is_close: is_described, score: has_name.into() },
                    self.suggest(key),
                ));
            }
        }
        single_best(found)
    }

    /// What an unknown or missing kind can mean.
    fn suggest_kind(&self) -> Option<String> {
        let guess = &printable(self.kind); // A very long text would make the search slow.
        let places = [&*format!("{}.kind", self.declared_as)];
        let key = ALL_KEYS.iter().find(|key| key.path() == self.declared_as)?;
        let table = key.declaration.value_type.table()?;

        // 1. and 2. A word from other tools. These include protocols in the place of a detector.
        if let Some(advice) = advice_on_foreign_word(guess, &places) {
            return Some(advice);
        }

        // 3. A typo, which the reader has corrected.
        if closest_match(guess, table.all_kinds().iter().map(|(kind, _)| *kind)).is_some() {
            return None;
        }

        // 4. The parts of the guess, and then the keys beside it: only a log-normal has a `p99`.
        let mut found = foreign_parts(guess, &places);
        for (kind, of_kind) in table.all_kinds() {
            let is_close = has_words(guess, kind) || has_words(of_kind.about, guess);
            let paths =
                of_kind.all_keys().into_iter().map(|key| format!("{}.{}", self.path, key.name));
            let score = paths.filter_map(|path| self.document.at(&path)).count();
            let suggestion = format!("did you mean \"{kind}\"? {}", of_kind.about);
            found.push((Fit { is_close, score }, suggestion));
        }
        single_best(found)
    }

    /// Of all keys with this name, suggests the one that is most likely meant: in a table
    /// inside this one, or else in a usual table, and if possible with the kind that it has.
    fn suggest_elsewhere(&self, name: &str) -> Option<String> {
        let keys = ALL_KEYS.iter().filter(|key| key.declaration.name == name && !key.is_rare());
        let nearest = keys.min_by_key(|key| {
            (!key.table.starts_with(self.declared_as), !key.is_usual(), !self.fits_kind(key))
        });
        Some(self.suggest(nearest?))
    }

    /// A key with an example and its meaning, so that the user can tell whether it is right.
    fn suggest(&self, key: &DeclaredKey) -> String {
        let place = if key.table.is_empty() { "the top of the file" } else { &key.heading };
        let mut text = format!("{place} can have `{}`", key.declaration.example());
        if let Some(kind) = key.kind
            && !self.fits_kind(key)
        {
            text += &format!(", but only with another kind, such as \"{kind}\"");
        }
        format!("{text}. {}", key.declaration.about)
    }

    /// The kinds with which this table can have a key.
    fn kinds_with(&self, name: &str) -> Vec<&str> {
        let mut kinds = Vec::new();
        for key in ALL_KEYS.iter() {
            // A table such as `for` is declared once for each kind of fault that has it.
            if key.declaration.name == name && key.table == self.declared_as {
                kinds.extend(key.kind.filter(|kind| !kinds.contains(kind)));
            }
        }
        for protocol in &self.document.added_kinds {
            if self.path == "topology" && protocol.keys.contains(&name) {
                kinds.push(protocol.name);
            }
        }
        kinds
    }

    /// Whether the scenario gives the table of a key no other kind than the key needs.
    fn fits_kind(&self, key: &DeclaredKey) -> bool {
        let table = if key.table == self.declared_as { self.path } else { &key.table };
        let written = self.document.text_at(&format!("{table}.kind"));
        key.kind.is_none() || written.is_none() || key.kind == written
    }
}

/// How well a suggestion fits a guess. The greater of two fits better.
#[derive(Default, PartialEq, Eq, PartialOrd, Ord)]
struct Fit {
    /// Whether the words of the guess lead to it, as `raft` does to the description of `leader`.
    /// For a key, all of them must.
    is_close: bool,
    /// Decides between the suggestions that are equal in that.
    score: usize,
}

/// The advice for each foreign word that is a part of the guess, as `zone` is of `num_zones`.
fn foreign_parts(guess: &str, places: &[&str]) -> Vec<(Fit, String)> {
    let mut found = Vec::new();
    for row in rows_for(places) {
        if row.words.iter().any(|word| has_words(guess, word)) {
            // It was written for this mistake, so it is better than any name.
            found.push((Fit { is_close: true, score: usize::MAX }, row.advice.to_owned()));
        }
    }
    found
}

/// The suggestion that fits best, unless another one fits as well.
fn single_best(mut found: Vec<(Fit, String)>) -> Option<String> {
    found.sort();
    found.dedup();
    let (best, suggestion) = found.pop()?;
    let (second_best, _) = found.pop().unwrap_or_default();
    (best > second_best).then_some(suggestion)
}

/// The first words of the description of a key, which say what it is. Later ones are often about
/// other things, and would lead the search astray.
fn subject(key: &DeclaredKey) -> String {
    const WORDS: usize = 5;
    Vec::from_iter(key.declaration.about.split(' ').take(WORDS)).join(" ")
}
