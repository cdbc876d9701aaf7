#![no_main]

libfuzzer_sys::fuzz_target!(|text: &str| hagen::fuzzing::apply_patches(text));
