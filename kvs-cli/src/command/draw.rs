//! `kvs draw`: writes the picture of a schedule as SVG.

use kvs_lesson::author::check_on_open;
use kvs_lesson::library::Library;
use kvs_lesson::scene::{Moments, Scene, Still, StillKind};
use kvs_process::options::parse_span;
use kvs_process::time::Time;
use kvs_sim::schedule::RunLimits;
use serde_json::json;

use super::output::{OutputFormat, Status, print_error, say};
use super::schedules;
use crate::{Result, error};

const EXAMPLES: &str = "\
Examples:
  kvs draw story.kvs >story.svg
  kvs draw story.kvs --show stage,logs --at 2.1s --width 375 >phone.svg
  kvs draw raft --steps --show logs >steps.svg";

/// Draw a schedule as SVG, if its expectations hold
#[derive(clap::Args)]
#[command(after_help = EXAMPLES)]
pub(super) struct Arguments {
    /// A file, `-` for standard input, or a store or FILE.rs for its built-in schedule
    schedule: String,
    /// The pictures, from top to bottom: stage, time, logs, votes, versions, ring, lanes, load or disk
    /// [default: the schedule's `figure`, or else the stage]
    #[arg(long, value_name = "PICTURES", value_delimiter = ',')]
    show: Vec<StillKind>,
    /// The moment, such as 1.5s or `end` [default: the end, but each step if the pictures show only the present]
    #[arg(long, value_name = "TIME", value_parser = parse_moment)]
    at: Option<Moments>,
    /// Draw one picture per caption, showing the state after its statements
    #[arg(long, conflicts_with = "at")]
    steps: bool,
    /// The part of the schedule: 2 is the one after `fix` or `instead`
    #[arg(long, default_value_t = 1, value_parser = clap::value_parser!(u8).range(1..=2))]
    part: u8,
    /// The width in pixels
    #[arg(long, default_value_t = Still::DEFAULT_WIDTH, value_parser = clap::value_parser!(u16).range(300..))]
    width: u16,
    /// The height of each picture in pixels; a figure with many rows is taller, and a small cluster takes its own
    #[arg(long, default_value_t = Still::DEFAULT_HEIGHT)]
    height: u16,
}

fn parse_moment(text: &str) -> Result<Moments> {
    match parse_span(text).map(|span| Time::ZERO + span) {
        Some(time) if time <= RunLimits::BROWSER.time => Ok(Moments::At(time)),
        None if text == "end" => Ok(Moments::End),
        _ => Err(error("expected a time of at most an hour, such as 1.5s, or `end`")),
    }
}

impl Arguments {
    pub(super) fn execute(self, format: OutputFormat, library: &Library) -> Result<Status> {
        let name = &self.schedule;
        let text = schedules::read_and_link(name, library)?;
        let schedule =
            schedules::parse_with_plain_names(&text, library).map_err(|why| error(format!("{name}: {why}")))?;
        // Building the scene runs the schedule, and fails if one of its expectations doesn't hold.
        let scene = match Scene::new(&schedule, library) {
            Ok(scene) => scene,
            Err(failure) => {
                print_error(format_args!("{name}: {failure}"));
                return Ok(Status::Failure);
            }
        };
        check_on_open(&schedule, &scene, &text)
            .map_err(|why| error(format!("{name}:{}:{}: {}", why.line, why.column, why.message)))?;

        let part = scene
            .parts
            .get(usize::from(self.part) - 1)
            .ok_or_else(|| error(format!("{name}: there is no part 2, because there is no `fix`")))?;
        let default_pictures = [scene.main_picture()];
        let still = Still {
            pictures: if self.show.is_empty() {
                &default_pictures
            } else {
                &self.show
            },
            width: self.width.into(),
            height: self.height.into(),
        };
        let moments = if self.steps {
            Moments::Steps
        } else {
            self.at.unwrap_or(Moments::Story)
        };
        let svg = still.draw_scene(&scene, part, moments);

        match format {
            OutputFormat::Text => say!("{svg}")?,
            OutputFormat::Json => say!("{}", json!({ "file": name, "svg": svg }))?,
        }
        Ok(Status::Success)
    }
}
