//! Finds the commands in a document.

use std::fs;
use std::path::{Path, PathBuf};

use hbsim_test_support::project;

/// A command in a document.
pub(super) struct Command {
    /// The number of its first line, from 1.
    pub(super) line: usize,
    /// The command on one line, without `$ ` and comment.
    pub(super) text: String,
    /// The expected exit code.
    pub(super) exit_code: i32,
    /// Whether it is in the text and not in a code block.
    pub(super) is_in_text: bool,
    /// Its original lines in a session.
    pub(super) written: Vec<String>,
    /// The output that the session shows.
    pub(super) output: Vec<String>,
}

impl Command {
    fn new(line: usize, text: &str) -> Command {
        let (text, comment) = text.split_once(" #").unwrap_or((text, ""));
        let exit_code =
            comment.split_once("exits with ").map(|(_, code)| code.trim_end_matches('.'));
        let text = text.split_whitespace().collect::<Vec<_>>().join(" ");
        let text = text.replacen("cargo run --release -- ", "hbsim ", 1);
        Command {
            line,
            text,
            exit_code: exit_code
                .map_or(0, |code| code.parse().expect("the comment contains an exit code")),
            is_in_text: false,
            written: Vec::new(),
            output: Vec::new(),
        }
    }
}

/// Commands that are run one after the other in the same folder.
#[derive(Default)]
pub(super) struct CodeBlock {
    pub(super) commands: Vec<Command>,
    /// For a session: the first line and the end of its content, from 0, and the indentation.
    session: Option<(usize, usize, usize)>,
}

impl CodeBlock {
    /// Whether the block shows the output of its commands.
    pub(super) fn is_session(&self) -> bool {
        self.session.is_some()
    }
}

/// A document and its commands.
pub(super) struct Page {
    path: PathBuf,
    /// The path in the project.
    pub(super) name: String,
    pub(super) lines: Vec<String>,
    pub(super) blocks: Vec<CodeBlock>,
    /// Errors in code blocks.
    pub(super) errors: Vec<String>,
}

impl Page {
    pub(super) fn read(path: &Path) -> Page {
        let text = fs::read_to_string(path).expect("the document can be read");
        let name =
            path.strip_prefix(project()).expect("a file of the project").display().to_string();
        let lines: Vec<String> = text.lines().map(str::to_owned).collect();
        let mut page =
            Page { path: path.to_owned(), name, lines, blocks: Vec::new(), errors: Vec::new() };
        page.find_blocks();
        page
    }

    /// Writes the current output of the sessions into the document.
    pub(super) fn rewrite<'a>(
        &self,
        sessions: impl Iterator<Item = (&'a CodeBlock, &'a Vec<String>)>,
    ) {
        let mut lines = self.lines.clone();
        // Start at the end, so that the line numbers of earlier sessions do not change.
        let mut sessions: Vec<_> =
            sessions.filter_map(|(block, now)| Some((block.session?, now))).collect();
        sessions.sort_unstable_by_key(|(at, _)| std::cmp::Reverse(*at));
        for ((from, to, indent), now) in sessions {
            let indented =
                now.iter().map(|line| format!("{:indent$}{line}", "").trim_end().to_owned());
            lines.splice(from..to, indented);
        }
        if lines != self.lines {
            fs::write(&self.path, lines.join("\n") + "\n").expect("the document can be written");
        }
    }

    fn find_blocks(&mut self) {
        let lines = self.lines.clone();
        let mut paragraph: Vec<(usize, &str)> = Vec::new();
        let mut at = 0;
        while let Some(line) = lines.get(at) {
            let content = line.trim_start();
            if content.starts_with("```") {
                // A block that contains a fence has a longer one.
                let language = content.trim_start_matches('`');
                let fence = &content[..content.len() - language.len()];
                self.add_text(&std::mem::take(&mut paragraph));
                let indent = line.len() - content.len();
                let length = lines[at + 1..].iter().take_while(|line| line.trim() != fence).count();
                let inner: Vec<&str> = lines[at + 1..][..length]
                    .iter()
                    .map(|line| line.get(indent..).unwrap_or(""))
                    .collect();
                self.add_block(language.trim(), at + 1, indent, &inner);
                at += length + 1;
            } else if content.is_empty() {
                self.add_text(&std::mem::take(&mut paragraph));
            } else {
                paragraph.push((at, line));
            }
            at += 1;
        }
        self.add_text(&paragraph);
    }

    /// Adds a code block. `from` is the first line of its content, from 0.
    fn add_block(&mut self, language: &str, from: usize, indent: usize, lines: &[&str]) {
        let position = format!("{}:{from}", self.name);
        match language {
            "" if lines.first().is_some_and(|line| command_in(line).is_some()) => {
                let commands = session(from, lines);
                self.blocks.push(CodeBlock {
                    commands,
                    session: Some((from, from + lines.len(), indent)),
                });
            }
            "" => self.errors.push(format!(
                "{position}: a session starts with `$ `; use the language `sh` for other commands \
                 and `text` for drawings"
            )),
            "sh" => self.blocks.push(CodeBlock { commands: list(from, lines), session: None }),
            "text" if lines.iter().any(|line| line.starts_with("$ ")) => {
                self.errors.push(format!(
                    "{position}: a block with the language `text` has \
                    commands: remove `text`, or use `sh`"
                ));
            }
            "text" | "toml" | "rust" | "json" | "python" | "gnuplot" | "r" => {}
            other => self.errors.push(format!(
                "{position}: unknown language {other}: see \
                tests/suite/documents.rs"
            )),
        }
    }

    /// Adds the commands in a paragraph or in a table.
    fn add_text(&mut self, paragraph: &[(usize, &str)]) {
        let Some((_, first)) = paragraph.first() else { return };
        let is_table = first.starts_with('|');
        let column = first.split('|').position(|heading| is_table && heading.trim() == "run");
        let mut commands = Vec::new();
        if let Some(column) = column {
            for (at, row) in &paragraph[2..] {
                let cell = row.split('|').nth(column).unwrap_or_default();
                commands.extend(spans(cell).map(|span| (*at, format!("hbsim run {span}"))));
            }
        }
        // Code in a paragraph can continue on the next line, but not in a table.
        let joined: Vec<(usize, String)> = match is_table {
            true => paragraph.iter().map(|(at, line)| (*at, (*line).to_owned())).collect(),
            false => {
                let lines: Vec<&str> = paragraph.iter().map(|(_, line)| *line).collect();
                vec![(paragraph[0].0, lines.join("\n"))]
            }
        };
        for (at, text) in &joined {
            for span in spans(text).filter(|span| span.starts_with("hbsim ")) {
                let from = text.find(span).unwrap_or(0);
                let line = at + text[..from].matches('\n').count();
                commands.push((line, span.to_owned()));
            }
        }
        self.blocks.extend(commands.into_iter().map(|(at, text)| CodeBlock {
            commands: vec![Command { is_in_text: true, ..Command::new(at + 1, &text) }],
            session: None,
        }));
    }
}

/// The code between backticks.
fn spans(text: &str) -> impl Iterator<Item = &str> {
    text.split('`').skip(1).step_by(2)
}

/// The command in a line of a session. In a diagram, it is a comment.
fn command_in(line: &str) -> Option<&str> {
    line.strip_prefix("$ ")
}

/// The commands of a session, each with its output.
fn session(from: usize, lines: &[&str]) -> Vec<Command> {
    let mut commands: Vec<Command> = Vec::new();
    let mut lines = lines.iter().enumerate();
    while let Some((at, line)) = lines.next() {
        let Some(start) = command_in(line) else {
            let command = commands.last_mut().expect("a session starts with a command");
            command.output.push((*line).to_owned());
            continue;
        };
        let mut text = start.to_owned();
        let mut written = vec![(*line).to_owned()];
        while text.ends_with('\\') {
            let (_, next) = lines.next().expect("the command continues");
            text = format!("{}{next}", text.trim_end_matches('\\'));
            written.push((*next).to_owned());
        }
        commands.push(Command { written, ..Command::new(from + at + 1, &text) });
    }
    // Empty lines before the next command are not output.
    for at in 1..commands.len() {
        while commands[at - 1].output.pop_if(|line| line.is_empty()).is_some() {
            commands[at].written.insert(0, String::new());
        }
    }
    commands
}

/// The commands of a block without output.
fn list(from: usize, lines: &[&str]) -> Vec<Command> {
    let mut commands = Vec::new();
    let mut lines = lines.iter().enumerate();
    while let Some((at, line)) = lines.next() {
        let mut text = line.trim().to_owned();
        while text.ends_with('\\') {
            let (_, next) = lines.next().expect("the command continues");
            text = format!("{} {}", text.trim_end_matches('\\'), next.trim());
        }
        if !text.is_empty() && !text.starts_with('#') {
            commands.push(Command::new(from + at + 1, &text));
        }
    }
    commands
}
