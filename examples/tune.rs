//! Prints the same as `hbsim tune kafka-consumer --detect "< 90s" --survive "pause 60s"`.

use hbsim::{Error, Request, ScenarioInput, Session};

#[expect(clippy::print_stdout, reason = "an example prints its result")]
fn main() -> Result<(), Error> {
    let request = Request::Tune {
        scenario: ScenarioInput::built_in("kafka-consumer")?,
        detect: Some("< 90s".parse()?),
        survive: Some("pause 60s".parse()?),
    };
    print!("{}", Session::new().answer(&request)?);
    Ok(())
}
