//! Tests of the simulator, without the program. Each module tests one promise to users.

mod api;
mod causes;
mod clients;
mod clocks;
mod deployments;
mod fast_path;
mod fault_plans;
mod generated;
mod healing;
mod intervals;
mod known_answers;
mod laws;
mod leases;
mod observers;
mod papers;
mod requests;
mod scoring;
mod selectors;
mod shared_traffic;
mod slice;
mod systems;
