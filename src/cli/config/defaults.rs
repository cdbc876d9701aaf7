//! The arguments of a command, completed from the configuration. A flag always wins.

use std::path::{Path, PathBuf};

use super::CliConfig;
use crate::cli::args::manifests::ManifestArgs;
use crate::cli::args::recover::Recover;
use crate::cli::args::skip::SkipValue;
use crate::cli::args::{Check, Cli, Command, Diff, FindingsFormat, Rendering, parse_check_format};
use crate::cli::chart_settings::ChartSettings;
use crate::cli::excluded::Excluded;
use crate::cli::output::Console;
use crate::cli::path_levels::{PathLevels, PathOverride};
use crate::cli::starters::BLUEPRINT_FILE;
use crate::cli::{Failure, paths};
use crate::path;
use crate::report::CheckFormat;
use crate::rules::policy;

/// Fills in what the command line leaves open, and says what neither it nor the configuration names.
pub(crate) fn apply_defaults(cli: &mut Cli, output: &mut Console) -> Result<(), Failure> {
    let (flags, annotates) = match &cli.command {
        // The configuration names a blueprint, which has no bearing on a running system.
        Command::Assess(args) if args.running.has_sources() => return Ok(()),
        Command::Graph(args) if args.running.has_sources() => return Ok(()),
        Command::Validate(args) => (&args.blueprint.config, args.format == FindingsFormat::Github),
        Command::Upgrade(args) => (&args.config, false),
        Command::Render(args) => (
            &args.blueprint.config,
            args.format == FindingsFormat::Github && !args.stdout,
        ),
        Command::Check(args) => (&args.config, args.formats.contains(&(CheckFormat::Github, None))),
        Command::Assess(args) if !args.constants => (&args.blueprint.config, false),
        Command::Diff(args) => (&args.blueprint.config, false),
        Command::Graph(args) => (&args.blueprint.config, false),
        Command::Preflight(args) => (&args.blueprint.config, false),
        Command::Recover(Recover::Plan(args)) if !args.again => (&args.blueprint.config, false),
        _ => return Ok(()),
    };
    let file = CliConfig::find_file(flags, Path::new("."));
    if let Command::Check(args) = &mut cli.command {
        let named = args.files.clone().unwrap_or_default();
        *if args.changed {
            &mut args.touched
        } else {
            &mut args.from
        } = named;
        args.excluded = parse_excluded(&args.exclude)?;
    }
    if let Command::Diff(args) = &mut cli.command {
        args.manifests.excluded = parse_excluded(&args.manifests.exclude)?;
    }
    if let Some(file) = file {
        let format = if annotates {
            FindingsFormat::Github
        } else {
            FindingsFormat::Human
        };
        let config = CliConfig::read(&file, format, output)?;
        warn_of_left_out_overlays(&config.left_out_files(named_blueprint(&cli.command)), &file, output);
        config.fill_command(&mut cli.command);
    } else if let Some(files) = unnamed_blueprint(&mut cli.command) {
        files.extend(Some(PathBuf::from(BLUEPRINT_FILE)).filter(|path| path.is_file()));
    }
    // Otherwise a check without `--files` would pass without reading the entries.
    if let Command::Check(args) = &mut cli.command
        && args.from.is_empty()
        && !args.changed
    {
        args.from.clone_from(&args.entries);
    }
    if let Command::Diff(args) = &mut cli.command
        && let Some(paths) = args.manifests.paths.as_mut().filter(|paths| paths.is_empty())
    {
        paths.clone_from(&args.manifests.entries);
    }
    missing_argument(&cli.command).map_or(Ok(()), |missing| Err(describe_missing(missing)))
}

/// Fails if `diff` has no input. With a revision, [`apply_defaults`] leaves that to the command, because the change may
/// have removed the inputs from the configuration.
pub(crate) fn require_inputs(args: &Diff) -> Result<(), Failure> {
    missing_input(args).map_or(Ok(()), |missing| Err(describe_missing(missing)))
}

/// What is missing, with the flag and the field that could supply it.
type MissingArgument = (&'static str, &'static str, &'static str);

const BLUEPRINT: MissingArgument = ("blueprint", "its <FILE>", "`blueprint: FILE`");

fn describe_missing((what, flag, field): MissingArgument) -> Failure {
    Failure::new(format!("no {what} was named")).hint(format!("pass {flag}, or add {field} to .hagen.yaml"))
}

fn missing_input(args: &Diff) -> Option<MissingArgument> {
    match &args.manifests.paths {
        Some(paths) if paths.is_empty() => Some(("file", "`--files PATH…`", "`files: [PATH]`")),
        None if args.blueprint.files.is_empty() => Some((BLUEPRINT.0, "its <FILE> or `--files PATH…`", BLUEPRINT.2)),
        _ => None,
    }
}

/// The blueprint and the overlays that the command line names.
fn named_blueprint(command: &Command) -> &[PathBuf] {
    match command {
        Command::Validate(args) => &args.blueprint.files,
        Command::Upgrade(args) => &args.files,
        Command::Render(args) => &args.blueprint.files,
        Command::Check(args) => &args.blueprint,
        Command::Assess(args) => &args.blueprint.files,
        Command::Diff(args) => &args.blueprint.files,
        Command::Graph(args) => &args.blueprint.files,
        Command::Preflight(args) => &args.blueprint.files,
        Command::Recover(Recover::Plan(args)) => &args.blueprint.files,
        _ => &[],
    }
}

fn warn_of_left_out_overlays(left_out: &[PathBuf], config_file: &Path, output: &mut Console) {
    if left_out.is_empty() {
        return;
    }
    let names: Vec<String> = left_out.iter().map(|file| file.display().to_string()).collect();
    output.note(&format!(
        "warning: The command line leaves out these overlays of {}: {}. To use them, name no file. To leave them out \
         on purpose, pass --no-config.",
        config_file.display(),
        names.join(", ")
    ));
}

fn parse_excluded(patterns: &[String]) -> Result<Excluded, Failure> {
    Excluded::new(Path::new("."), patterns)
        .map_err(|why| Failure::new(format!("--exclude: {why}")).hint(Excluded::FORM))
}

/// The empty list of blueprint files of a command that only reports. The others could act without the user's overlays.
fn unnamed_blueprint(command: &mut Command) -> Option<&mut Vec<PathBuf>> {
    let files = match command {
        Command::Validate(args) => &mut args.blueprint.files,
        Command::Assess(args) => &mut args.blueprint.files,
        Command::Graph(args) => &mut args.blueprint.files,
        Command::Preflight(args) => &mut args.blueprint.files,
        Command::Check(args) if args.files.is_none() && !args.changed => &mut args.blueprint,
        // Only a comparison of two revisions: a running system would have the overlays.
        Command::Diff(args) if args.manifests.paths.is_none() && args.git_sources().next().is_some() => {
            &mut args.blueprint.files
        }
        _ => return None,
    };
    files.is_empty().then_some(files)
}

fn missing_argument(command: &Command) -> Option<MissingArgument> {
    const SYSTEM: MissingArgument = (BLUEPRINT.0, "its <FILE>, `--from SOURCE…` or `--live`", BLUEPRINT.2);
    Some(match command {
        Command::Validate(args) if args.blueprint.files.is_empty() => BLUEPRINT,
        Command::Upgrade(args) if args.files.is_empty() => BLUEPRINT,
        Command::Preflight(args) if args.blueprint.files.is_empty() => BLUEPRINT,
        Command::Assess(args) if args.blueprint.files.is_empty() && !args.constants => SYSTEM,
        Command::Diff(args) if args.git_sources().next().is_none() => return missing_input(args),
        Command::Graph(args) if args.blueprint.files.is_empty() => SYSTEM,
        Command::Recover(Recover::Plan(args)) if args.blueprint.files.is_empty() && !args.again => BLUEPRINT,
        Command::Render(args) if args.blueprint.files.is_empty() => BLUEPRINT,
        Command::Render(args) if args.output.is_none() && args.others.is_empty() && !args.stdout => {
            let field = if args.blueprint.environment.is_some() {
                "this `blueprint` and `outputs: {ENV: DIR}`"
            } else {
                "this `blueprint` and `output: DIR`"
            };
            ("output directory", "`--output DIR`", field)
        }
        Command::Check(args) if args.blueprint.is_empty() && args.from.is_empty() && !args.changed => (
            "blueprint or file",
            "a blueprint <FILE> or `--files PATH…`",
            "`blueprint: FILE` or `files: [PATH]`",
        ),
        Command::Check(args) if args.write_baseline && args.baseline.is_none() => {
            ("baseline", "`--baseline FILE`", "`baseline: FILE`")
        }
        Command::Check(Check { own, .. })
            if own.policies.is_empty() && !(own.data.is_empty() && own.namespaces.is_empty()) =>
        {
            (
                "policy for `--data` or `--namespace`",
                "`--policy DIR`",
                "`policies: [DIR]`",
            )
        }
        _ => return None,
    })
}

impl CliConfig {
    fn fill_command(&self, command: &mut Command) {
        let settings = &self.settings;
        match command {
            Command::Assess(args) => self.fill_blueprint(&mut args.blueprint.files),
            Command::Validate(args) => self.fill_blueprint(&mut args.blueprint.files),
            Command::Upgrade(args) => self.fill_blueprint(&mut args.files),
            Command::Graph(args) => self.fill_blueprint(&mut args.blueprint.files),
            Command::Render(args) => {
                self.fill_blueprint(&mut args.blueprint.files);
                self.fill_rendering(&mut args.rendering);
                // A draft, or the blueprint without its overlays, must not take the place of the committed tree.
                if self.is_blueprint(&args.blueprint.files) {
                    // A JSON document describes one tree, and not every environment has every region.
                    let is_one =
                        args.stdout || args.format == FindingsFormat::Json || !args.rendering.region.is_empty();
                    if !is_one && args.output.is_none() && args.blueprint.environment.is_none() {
                        args.others = settings
                            .outputs
                            .iter()
                            .map(|(name, tree)| (name.clone(), self.resolve_path(tree)))
                            .collect();
                    }
                }
                let configured = self.output_of(&args.blueprint.files, args.blueprint.environment.as_deref());
                args.output = args.output.take().or(configured);
            }
            Command::Diff(args) => self.fill_diff(args),
            Command::Recover(Recover::Plan(args)) => {
                self.fill_blueprint(&mut args.blueprint.files);
                self.fill_path(&mut args.templates, settings.templates.as_ref());
            }
            Command::Preflight(args) => {
                self.fill_blueprint(&mut args.blueprint.files);
                self.fill_path(&mut args.templates, settings.templates.as_ref());
            }
            Command::Check(args) => self.fill_check(args),
            _ => {}
        }
    }

    pub(super) fn fill_diff(&self, args: &mut Diff) {
        args.typed = Some(Box::new(args.clone()));
        if args.manifests.paths.is_some() {
            self.fill_manifests(&mut args.manifests);
            return;
        }
        self.fill_blueprint(&mut args.blueprint.files);
        self.fill_rendering(&mut args.rendering);
        args.field_manager = args
            .field_manager
            .take()
            .or_else(|| self.settings.field_manager.clone());
        args.output = self.output_of(&args.blueprint.files, args.blueprint.environment.as_deref());
    }

    /// The output directory of an environment. Only the configured blueprint has one.
    pub(super) fn output_of(&self, files: &[PathBuf], environment: Option<&str>) -> Option<PathBuf> {
        let written = match environment {
            Some(name) => self.settings.outputs.get(name),
            None => self.settings.output.as_ref(),
        };
        written
            .filter(|_| self.is_blueprint(files))
            .map(|path| self.resolve_path(path))
    }

    fn fill_rendering(&self, args: &mut Rendering) {
        self.fill_path(&mut args.templates, self.settings.templates.as_ref());
        // A run that skips a family, as in `--skip dns`, must not bring the configured parts back.
        if args.skip.iter().all(|value| value.family().is_some()) {
            args.skip
                .extend(self.settings.skip.iter().copied().map(SkipValue::Part));
        }
    }

    fn fill_manifests(&self, args: &mut ManifestArgs) {
        let settings = &self.settings;
        self.fill_paths(args.paths.get_or_insert_default(), &settings.files);
        if args.exclude.is_empty() {
            args.excluded = Excluded::new(&self.directory, &settings.exclude).unwrap_or_default();
        }
        if args.exclude_directories.is_none() {
            args.exclude_directories.clone_from(&settings.exclude_directories);
        }
        if args.build {
            self.fill_paths(&mut args.entries, &settings.entries);
        }
        args.charts = self.chart_settings();
        args.require_coverage |= settings.require_coverage;
        self.exclude_rendered(args);
    }

    /// `diff` of the blueprint rates the blueprint and its output, so `diff --files` reads them only if it names them.
    fn exclude_rendered(&self, args: &mut ManifestArgs) {
        let settings = &self.settings;
        let outputs = settings.output.iter().chain(settings.outputs.values());
        for written in outputs.chain(&settings.blueprint).chain(&settings.overlays) {
            let path = paths::normalize(&self.resolve_path(written));
            let mut named = args.paths.iter().flatten().chain(&args.entries);
            if !named.any(|named| paths::normalize(named).starts_with(&path)) {
                args.excluded.add_path(&path);
            }
        }
    }

    fn chart_settings(&self) -> Vec<ChartSettings> {
        let mut charts = self.settings.charts.clone();
        for chart in &mut charts {
            chart.directory.clone_from(&self.directory);
        }
        charts
    }

    pub(super) fn fill_check(&self, args: &mut Check) {
        let settings = &self.settings;
        args.typed = Some(Box::new(args.clone()));
        if args.blueprint.is_empty() && args.environment.is_none() {
            self.fill_paths(&mut args.from, &settings.files);
        }
        if args.files.is_none() {
            self.fill_blueprint(&mut args.blueprint);
            self.fill_path(&mut args.templates, settings.templates.as_ref());
        }
        if args.exclude.is_empty() {
            args.excluded = Excluded::new(&self.directory, &settings.exclude).unwrap_or_default();
        }
        args.exclude_directories = args
            .exclude_directories
            .take()
            .or_else(|| settings.exclude_directories.clone());
        if args.build {
            self.fill_paths(&mut args.entries, &settings.entries);
        }
        args.charts = self.chart_settings();
        args.require_coverage |= settings.require_coverage;
        args.path_levels = PathLevels {
            overrides: self.path_overrides(),
            flags: args.levels.clone(),
        };
        self.fill_path(&mut args.baseline, settings.baseline.as_ref());
        self.fill_paths(&mut args.own.policies, &settings.policies);
        if !args.own.policies.is_empty() {
            self.fill_paths(&mut args.own.data, &settings.data);
        }
        args.fail_on = args.fail_on.or(settings.fail_on);
        if args.formats.is_empty() {
            let formats = settings.formats.iter().flat_map(|format| parse_check_format(format));
            args.formats = formats
                .map(|(format, file)| (format, file.map(|file| self.resolve_path(file))))
                .collect();
            // Whoever runs the command did not choose these, and must not see it fail in silence.
            if args.formats.iter().all(|(_, file)| file.is_some()) {
                args.formats.push((CheckFormat::Human, None));
            }
        }
        // The last matching level wins, so sort by precision and put the flags last.
        let mut levels: Vec<_> = settings.levels.clone().into_iter().collect();
        levels.retain(|(name, _)| args.levels.iter().all(|(flag, _)| flag != name));
        levels.sort_by_key(|(name, _)| policy::precision(name));
        let place = |name: &String| (name.clone(), policy::place(&self.document, &path!["levels", name]));
        args.configured = levels.iter().map(|(name, _)| place(name)).collect();
        args.levels.splice(..0, levels);
    }

    fn path_overrides(&self) -> Vec<PathOverride> {
        let overrides = self.settings.overrides.iter().enumerate().map(|(at, entry)| {
            let path = path!["overrides"].index(at);
            let place = |name: &String| policy::place(&self.document, &path.key("levels").key(name));
            let mut levels: Vec<_> = entry
                .levels
                .iter()
                .map(|(name, level)| (name.clone(), *level, place(name)))
                .collect();
            levels.sort_by_key(|(name, ..)| policy::precision(name));
            PathOverride {
                paths: Excluded::new(&self.directory, &entry.paths).unwrap_or_default(),
                levels,
                max_level: entry
                    .max_level
                    .map(|level| (level, policy::place(&self.document, &path.key("maxLevel")))),
            }
        });
        overrides.collect()
    }

    /// Whether these are the files of the configured blueprint; true if none is configured.
    fn is_blueprint(&self, files: &[PathBuf]) -> bool {
        let mut own = Vec::new();
        self.fill_blueprint(&mut own);
        own.is_empty() || files.iter().map(|file| paths::relative_to_cwd(file)).eq(own)
    }

    fn fill_path(&self, flag: &mut Option<PathBuf>, written: Option<&String>) {
        *flag = flag.take().or_else(|| written.map(|path| self.resolve_path(path)));
    }
}
