//! Simulates a protocol that another program provides, in any language.
//!
//! The program is a [`Node`] like one in Rust. Each event becomes a line of JSON, and the program
//! answers with the calls that it would have made to its [`Host`]:
//!
//! ```text
//! hbsim ──▶ {"event":"timer","timer":null,"node":3,"now":1.5}
//! hbsim ◀── [{"send":{"to":4,"packet":"alive"}},{"set_timer":{"delay":1,"timer":null}}]
//! ```
//!
//! `docs/reference/protocol.md` specifies the lines. Only the option `--protocol` of the command
//! line uses this crate, so that no scenario, request or stored result can start a program.
//!
//! A [`Program`] is the command, and exists once. Each run starts a `Process` of it, which holds
//! the state of all nodes of that run. A `RemoteNode` stands for one of these nodes in the engine,
//! and only forwards events. One further process answers questions while scenarios are read.

mod lines;
mod process;
mod system;

use std::sync::atomic::AtomicBool;
use std::sync::atomic::Ordering::Relaxed;
use std::sync::{Arc, Mutex, OnceLock};

use hbsim_base::config::AddedKind;
use hbsim_base::units::Span;
use hbsim_engine::protocol::Opinion;
use hbsim_engine::topologies::own::{Detection, Host, Node, Own, fail};
use serde_json::value::RawValue;
use toml::{Table, Value};

use lines::{Action, Configure, Configured, Event, EventOfNode, Greeting};
use process::Process;

/// hbsim itself reads these keys of `[topology]`.
const RESERVED_KEYS: [&str; 3] = ["kind", "on_resume", "verdict_by"];

/// Times have whole nanoseconds. So at a deadline, `deadline - now` can be this many seconds below
/// 0.
const ROUNDING_ERROR: f64 = 1e-9;

/// A program that provides a protocol.
pub struct Program {
    command: String,
    greeting: Greeting,
    is_interrupted: Arc<AtomicBool>,
    /// The process that is asked while scenarios are read. It hosts no node.
    idle_process: Mutex<Option<Process>>,
    /// Whether any scenario has named it.
    is_used: AtomicBool,
}

impl Program {
    /// Starts a command of the shell, and asks for the name and the settings of its protocol.
    pub fn greet(command: &str, is_interrupted: &Arc<AtomicBool>) -> Result<Arc<Program>, String> {
        let (process, greeting) = Process::start(command, is_interrupted)?;
        check_names(&greeting)?;
        Ok(Arc::new(Program {
            command: command.to_owned(),
            greeting,
            is_interrupted: Arc::clone(is_interrupted),
            idle_process: Mutex::new(Some(process)),
            is_used: AtomicBool::new(false),
        }))
    }

    /// What scenarios call its protocol.
    pub fn name(&self) -> &str {
        &self.greeting.name
    }

    /// Whether any scenario has named it.
    pub fn is_used(&self) -> bool {
        self.is_used.load(Relaxed)
    }

    /// Its protocol as a further `kind` of `[topology]`.
    pub fn as_topology(self: &Arc<Program>) -> AddedKind {
        let Greeting { name, version, settings, .. } = self.greeting.clone();
        let program = Arc::clone(self);
        let mut kind = AddedKind::new(name.leak(), version.leak(), &settings, move |values| {
            program.is_used.store(true, Relaxed);
            Ok(Own::protocol_of::<RemoteNode>(Settings::new(&program, values)?))
        });
        kind.command = Some(self.command.clone());
        kind
    }

    /// Starts a further process, which must introduce itself exactly as the first one did.
    fn start(&self) -> Result<Process, String> {
        let (process, greeting) = Process::start(&self.command, &self.is_interrupted)?;
        if greeting != self.greeting {
            return Err("its version or its settings have changed since hbsim began".to_owned());
        }
        Ok(process)
    }
}

/// Checks the names of the protocol and of its settings. They must work in options such as
/// `--sweep observers=1,2`.
fn check_names(greeting: &Greeting) -> Result<(), String> {
    for name in greeting.settings.keys().chain([&greeting.name]) {
        let is_plain = |c: char| c.is_ascii_alphanumeric() || "-_".contains(c);
        if !name.starts_with(char::is_alphabetic) || !name.chars().all(is_plain) {
            return Err(format!(
                "{name:?} is no name; use a letter, then letters, digits, - and _"
            ));
        }
        if RESERVED_KEYS.contains(&name.as_str()) {
            return Err(format!("hbsim uses the name {name} itself; choose another one"));
        }
    }
    Ok(())
}

/// A program with the values of its settings. Each run has its own.
struct Settings {
    program: Arc<Program>,
    /// Durations are numbers of seconds here.
    values: Table,
    /// It hosts all nodes of the run, and ends with the run.
    process: OnceLock<Arc<Mutex<Process>>>,
}

impl Settings {
    /// Checks that each value has the type of its default, and converts durations to seconds.
    fn new(program: &Arc<Program>, mut values: Table) -> Result<Settings, String> {
        let is_number = |value: &Value| value.is_integer() || value.is_float();
        let duration = |value: &Value| value.as_str()?.parse::<Span>().ok();
        for (key, default) in &program.greeting.settings {
            let value = &mut values[key];
            let are_both_numbers = is_number(value) && is_number(default);
            if duration(default).is_some() {
                let span = duration(value).ok_or(format!("{value} is not a duration"))?;
                *value = Value::Float(span.seconds());
            } else if !value.same_type(default) && !are_both_numbers {
                return Err(format!("{value} does not have the type of {key}"));
            }
        }
        Ok(Settings { program: Arc::clone(program), values, process: OnceLock::new() })
    }

    /// Asks the program who detects failures, without starting a run.
    fn ask_for_detection(&self, nodes: u32) -> Result<Detection, String> {
        let mut idle = self.program.idle_process.lock().expect("nothing panics with the lock");
        let mut process = match idle.take() {
            Some(process) => process,
            None => self.program.start()?,
        };
        // After an error the process is not put back, so the next question starts another one.
        let detection = self.configure(&mut process, nodes)?;
        *idle = Some(process);
        Ok(detection)
    }

    /// Gives the values to a process, which then says who detects failures.
    fn configure(&self, process: &mut Process, nodes: u32) -> Result<Detection, String> {
        match process.ask(&Configure { settings: &self.values, nodes })? {
            Configured::ByPeers(max_watched) => Ok(Detection::ByPeers(max_watched)),
            Configured::ByMonitors(count) => Ok(Detection::ByMonitors(count)),
            Configured::ByProtocol { timeout } => {
                Ok(Detection::ByProtocol { timeout: Span::from_seconds(timeout) })
            }
            Configured::Error(reason) => Err(reason),
        }
    }
}

/// A node whose state is in the process of its run.
struct RemoteNode(Arc<Mutex<Process>>);

impl Node for RemoteNode {
    type Settings = Settings;
    type Timer = Box<RawValue>;

    fn detection(settings: &Settings, nodes: u32) -> Detection {
        settings.ask_for_detection(nodes).unwrap_or_else(|reason| fail(reason))
    }

    fn elects_leader(settings: &Settings) -> bool {
        settings.program.greeting.elects_leader
    }

    fn start(settings: &Settings, host: &mut Host<'_, Self>) -> RemoteNode {
        // The first node of a run starts the process, and all others share it.
        let process = settings.process.get_or_init(|| {
            let mut process = settings.program.start().unwrap_or_else(|reason| fail(reason));
            settings.configure(&mut process, host.nodes()).unwrap_or_else(|reason| fail(reason));
            if host.is_traced() {
                process.begin_trace();
            }
            Arc::new(Mutex::new(process))
        });

        let node = RemoteNode(Arc::clone(process));
        let random = host.random().fraction();
        // If the node has stored nothing, there are no bytes to parse, which gives `None`.
        let stored = serde_json::from_slice(host.stored()).ok();
        node.handle(host, Event::Start { random, stored });
        node
    }

    fn on_timer(&mut self, host: &mut Host<'_, Self>, timer: Box<RawValue>) {
        self.handle(host, Event::Timer { timer });
    }

    fn on_packet(&mut self, host: &mut Host<'_, Self>, from: u32, packet: &[u8]) {
        let packet = serde_json::from_slice(packet).expect("it was sent as JSON");
        self.handle(host, Event::Packet { from, packet });
    }

    fn on_opinion(&mut self, host: &mut Host<'_, Self>, subject: u32, opinion: Opinion) {
        self.handle(host, Event::Opinion { subject, opinion });
    }

    fn on_leave(&mut self, host: &mut Host<'_, Self>) {
        self.handle(host, Event::Leave);
    }
}

impl RemoteNode {
    /// Passes an event to the program, and carries out its answer.
    fn handle(&self, host: &mut Host<'_, Self>, event: Event<'_>) {
        let event = EventOfNode { event, node: host.me(), now: host.now().seconds() };
        let mut process = self.0.lock().expect("nothing panics with the lock");
        let actions: Result<Vec<Action>, _> = process.ask(&event);
        for line in process.take_printed() {
            host.print(&line);
        }
        // An action can fail the run, which must not happen while the lock is held.
        drop(process);

        for action in actions.unwrap_or_else(|reason| fail(reason)) {
            match action {
                Action::Send { to, packet, bytes } => {
                    // Unless the program states a size, it is that of the JSON without quotes.
                    let json_bytes = packet.get().trim_matches('"').len() as u32;
                    host.send_with_size(to, packet.get().as_bytes(), bytes.unwrap_or(json_bytes));
                }
                Action::SetTimer { delay, .. } if delay < -ROUNDING_ERROR => fail(format!(
                    "it sets a timer with a negative delay of {delay} s; for a time that has \
                     passed, use a delay of 0"
                )),
                Action::SetTimer { delay, timer } => {
                    host.set_timer(Span::from_seconds(delay), timer)
                }
                Action::Watch(subject) => host.watch(subject),
                Action::Unwatch(subject) => host.unwatch(subject),
                Action::Heartbeat(subject) => host.heartbeat(subject),
                Action::Report { subject, opinion } => host.report(subject, opinion),
                Action::SetRole(role) => host.set_role(role),
                Action::Store(value) => host.store(value.get().as_bytes()),
            }
        }
    }
}
