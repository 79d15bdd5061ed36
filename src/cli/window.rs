//! The part of the terminal in which the table so far and the progress bar are redrawn.
//!
//! indicatif would go back by as many lines as it has drawn. That is the wrong number once a window
//! has become narrower and has wrapped them. Here the cursor waits above the drawing instead, and
//! all that is below it is erased.

use std::io::{self, Write};
use std::sync::{Arc, Mutex};

use hbsim_report::{Report, Screen};
use hbsim_sim::runner::lock;
use indicatif::TermLike;
use terminal_size::{Height, Width, terminal_size_of};

use super::printing::screen;

/// Erases the line of the cursor and all below it. The space moves the cursor out of the first
/// column, because some terminals save the screen if it is erased from its very first cell.
const ERASE_BELOW: &str = "\r\x1b[K \x1b[J\r";
const LINE_UP: &str = "\x1b[A";
const CUT_LONG_LINES: &str = "\x1b[?7l";
const WRAP_LONG_LINES: &str = "\x1b[?7h";
/// For a terminal that does not know its size.
const USUAL_SIZE: (Width, Height) = (Width(80), Height(24));

/// What indicatif draws on. It collects the text of the bar, and `flush` draws that below the
/// table. Clones share their content.
#[derive(Clone, Debug, Default)]
pub(super) struct Window {
    table: Arc<Mutex<Report>>,
    bar: Arc<Mutex<String>>,
}

impl Window {
    /// The table appears when the bar is drawn next.
    pub(super) fn show(&self, table: Report) {
        *lock(&self.table) = table;
    }
}

impl TermLike for Window {
    fn width(&self) -> u16 {
        let (Width(width), _) = size();
        width
    }

    fn write_str(&self, text: &str) -> io::Result<()> {
        lock(&self.bar).push_str(text);
        Ok(())
    }

    fn write_line(&self, text: &str) -> io::Result<()> {
        self.write_str(text)
    }

    fn flush(&self) -> io::Result<()> {
        let (Width(width), Height(height)) = size();
        let table = lock(&self.table).on_screen(Screen { width: width.into(), ..screen() }, false);
        let bar = std::mem::take(&mut *lock(&self.bar));

        let lines = lines_that_fit(&table, bar.trim_end(), height.into());
        let back_to_top = LINE_UP.repeat(lines.len() - 1);
        let text = lines.join("\n");
        let drawing =
            format!("{ERASE_BELOW}{CUT_LONG_LINES}{text}{WRAP_LONG_LINES}\r{back_to_top}");
        io::stderr().write_all(drawing.as_bytes())
    }

    // `flush` does all the moving and erasing.

    fn move_cursor_up(&self, _: usize) -> io::Result<()> {
        Ok(())
    }

    fn move_cursor_down(&self, _: usize) -> io::Result<()> {
        Ok(())
    }

    fn move_cursor_right(&self, _: usize) -> io::Result<()> {
        Ok(())
    }

    fn move_cursor_left(&self, _: usize) -> io::Result<()> {
        Ok(())
    }

    fn clear_line(&self) -> io::Result<()> {
        Ok(())
    }
}

fn size() -> (Width, Height) {
    terminal_size_of(io::stderr()).unwrap_or(USUAL_SIZE)
}

/// As much of the table as fits above the bar, and then the bar. The drawing must not be higher
/// than the terminal, because a line that has scrolled away cannot be erased.
fn lines_that_fit(table: &str, bar: &str, height: usize) -> Vec<String> {
    let mut lines = Vec::from_iter(table.lines().map(str::to_owned));
    let room = height.saturating_sub(1);
    if lines.len() > room {
        let hidden = lines.drain(room.saturating_sub(1)..).count();
        lines.push(format!("… and {hidden} more lines"));
        // In a terminal of one line, not even that note fits.
        lines.truncate(room);
    }
    lines.push(bar.to_owned());
    lines
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_low_window_keeps_the_bar_and_says_what_it_hides() {
        for (height, expected) in [
            (4, &["a", "b", "c", "bar"][..]),
            (3, &["a", "… and 2 more lines", "bar"]),
            (1, &["bar"]),
        ] {
            assert_eq!(lines_that_fit("a\nb\nc\n", "bar", height), expected);
        }
    }
}
