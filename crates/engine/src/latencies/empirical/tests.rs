//! What each file format contains, and the error messages for invalid lines.

use hbsim_base::config::{
    Document, FileError, FileLoader, InputFile, InputFiles, Table, read_table,
};
use hbsim_base::error::Diagnostics;

use super::{Column, Empirical, Format, Unit};

fn in_column(format: Format, text: &str, column: Column) -> Result<Vec<u64>, String> {
    match format.read_values("log", text, Some(&column), Some(Unit::Us)) {
        Ok(values) => Ok(values.iter().map(|value| value.nanos()).collect()),
        Err(FileError { key, reason, help, .. }) => Err(format!("{key}: {reason} = {help}")),
    }
}

/// The description of a distribution with these keys, where the file `log` contains `text`.
fn distribution(text: &'static str, keys: &str) -> Result<String, String> {
    let keys = format!("kind = \"empirical\"\nfile = \"log\"\n{keys}");
    let document = Document::parse("test.toml", &keys)?;
    let diagnostics = Diagnostics::default();
    let loader = FileLoader::from(InputFiles::from_files(vec![InputFile::new("log", text)]));
    let distribution = read_table(document.root(), "latency", &diagnostics, |table| {
        let _ = table.kind("latency", &["empirical"]);
        Empirical::read(table, &loader)
    });
    match distribution {
        Some(distribution) if diagnostics.count() == 0 => Ok(distribution.to_string()),
        _ => Err(document.error(diagnostics).into()),
    }
}

#[test]
fn a_column_is_found_by_its_name_or_its_number() {
    let named = |name: &str| Column::Named(name.to_owned());
    for (format, text, column, nanos) in [
        (Format::Csv, "a,b\n1,2\n3,4\n", named("b"), &[2_000, 4_000][..]),
        (
            Format::Csv,
            "# first\n\n a , b \r\n 1 , 2 \r\n\r\n#x\r\n3,4",
            named("b"),
            &[2_000, 4_000],
        ),
        (Format::Csv, "1,2\n3,4\n", Column::Numbered(1), &[1_000, 3_000]),
        (
            Format::Csv,
            "\u{feff}\"pause, us\",b\n\"1\",\"x\ny\"\n2,z\n",
            named("pause, us"),
            &[1_000, 2_000],
        ),
        (Format::Csv, "1,2\n3\n", Column::Numbered(1), &[1_000, 3_000]),
        (Format::Tsv, "a\tb, c\n1\t2\n", named("b, c"), &[2_000]),
        (Format::Tsv, "1\t2.5\n", Column::Numbered(2), &[2_500]),
    ] {
        assert_eq!(in_column(format, text, column), Ok(nanos.to_vec()), "{text:?}");
    }
}

#[test]
fn an_invalid_column_is_reported_with_its_line() {
    let named = |name: &str| Column::Named(name.to_owned());
    for (text, column, result) in [
        ("", named("b"), "file: log holds no rows"),
        ("a,b\n", named("b"), "file: log holds no rows"),
        ("a,pause_ms\n1,2\n", named("pause"), "column: log has no column `pause`"),
        (
            "a,pause_ms\n1,2\n",
            named("pausems"),
            "did you mean `pause_ms`? the columns are `a`, `pause_ms`",
        ),
        ("b,b\n1,2\n", named("b"), "column: log has more than one column `b`"),
        ("a;b\n1;2\n", named("b"), "the columns are `a;b`"),
        (
            "a,b\n1,2\n\n# x\n3\n",
            named("b"),
            "line 5 of log: there is no column 2 in a row of 1 cell",
        ),
        ("1,2\n", Column::Numbered(3), "line 1 of log: there is no column 3 in a row of 2 cells"),
        (
            "a,b\n1,2\n",
            Column::Numbered(2),
            "line 1 of log: `b` is not a number = if this line is a heading",
        ),
        ("a,b\n1,\n", named("b"), "line 2 of log: column 2 is empty"),
        ("a,b\n1,\"x\n2,y\n", named("a"), "line 2 of log: a quote is never closed"),
        ("a,b\r\n1,2\r\n\r\n3,NA\r\n", named("b"), "line 4 of log: `NA` is not a number"),
        ("a,b\n1,-2\n", named("b"), "line 2 of log: `-2` is not a valid duration"),
        (
            "a,b\n1,2ms\n",
            named("b"),
            "line 2 of log: `2ms` is not a number = the cells contain units",
        ),
        ("a,b\n\"x\ny\",1\n3,4 5\n", named("b"), "line 4 of log: `4 5` is not a number"),
    ] {
        let error = in_column(Format::Csv, text, column).expect_err(text);
        assert!(error.contains(result), "{text:?}: expected {result} in {error}");
    }
}

#[test]
fn the_description_names_the_source() {
    for (text, keys, line) in [
        ("GC(0) Pause Full 3ms", "format = \"jvm-gc\"", "1 pause from log"),
        ("1ms\n2ms\n", "", "2 durations from log"),
        ("a,b\n1ms,x\n", "format = \"csv\"\ncolumn = \"a\"", "1 duration from column a of log"),
        ("1ms\tx\n", "format = \"tsv\"\ncolumn = 1", "1 duration from column 1 of log"),
    ] {
        assert_eq!(distribution(text, keys), Ok(format!("empirical, {line}")), "{keys}");
    }
}

#[test]
fn keys_without_meaning_in_a_format_are_refused() {
    for (keys, reason, help) in [
        (
            "format = \"line\"",
            "\"line\" is not a valid value of `format`",
            "did you mean \"lines\"?",
        ),
        (
            "format = \"gc\"",
            "\"gc\" is not a valid value of `format`",
            "\"lines\", \"csv\", \"tsv\", \"jvm-gc\"",
        ),
        ("format = \"csv\"", "format \"csv\" needs `column`", "write column = \"pause_ms\""),
        ("column = 2", "format \"lines\" has no columns", "format = \"csv\" or format = \"tsv\""),
        ("format = \"jvm-gc\"\ncolumn = 2", "format \"jvm-gc\" has no columns", "leave it out"),
        (
            "format = \"jvm-gc\"\nunit = \"ms\"",
            "format \"jvm-gc\" contains units",
            "leave unit out",
        ),
        (
            "format = \"csv\"\ncolumn = 0",
            "expected the name or number of a column, found 0",
            "column = 3",
        ),
        (
            "format = \"csv\"\ncolumn = \" \"",
            "expected the name or number of a column",
            "column = 3",
        ),
        ("format = \"csv\"\ncolumn = 1.5", "expected the name or number of a column", "column = 3"),
    ] {
        let page = distribution("1ms,64 bytes from a: seq=1 time=1 ms", keys).expect_err(keys);
        assert!(
            page.contains(reason) && page.contains(help),
            "expected {reason} … {help} in\n{page}"
        );
        assert!(page.contains("1 error in"), "one error is reported once\n{page}");
    }
}
