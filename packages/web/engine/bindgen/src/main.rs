//! Writes the JavaScript that calls the engine: `hbsim-bindgen ENGINE.wasm FOLDER`.
//!
//! `wasm-bindgen-cli` does the same, but also compiles a web server and a test runner.

fn main() -> Result<(), Box<dyn std::error::Error>> {
    let [_, engine, folder] = &std::env::args().collect::<Vec<_>>()[..] else {
        return Err("usage: hbsim-bindgen ENGINE.wasm FOLDER".into());
    };
    let mut bindgen = wasm_bindgen_cli_support::Bindgen::new();
    bindgen
        .input_path(engine)
        .out_name("engine")
        .web(true)?
        .omit_default_module_path(true)
        .remove_name_section(true)
        .generate(folder)?;
    Ok(())
}
