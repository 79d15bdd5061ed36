//! Finding a key by the name that a user has written, and changing a document before it is read.
//!
//! What `--set`, `--sweep` and `--nodes` do to a document belongs here, and so does the advice for
//! a wrong name.

pub(super) mod absent_roles;
pub(super) mod cluster_size;
pub mod keys;
pub(super) mod kinds;
pub(super) mod node_selection;
pub(super) mod short_names;
pub(super) mod wrong_names;
