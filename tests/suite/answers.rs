//! What the answers of all commands say and show: sentences, tables, CSV columns and charts.

mod causes;
mod caveats;
mod csv_columns;
mod drawings;
mod false_positives;
mod findings;
mod generated;
mod goals;
mod leaders;
mod plain_text;
mod reports;
mod tables;
