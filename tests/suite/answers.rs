//! What the answers of all commands say and show: sentences, tables, CSV columns and charts.

mod causes;
mod caveats;
mod counting;
mod csv_columns;
mod drawings;
mod findings;
mod generated;
mod plain_text;
mod reports;
mod tables;
mod true_statements;
