use kvs_core::catalog;
use yew::prelude::*;

use crate::model::lessons::{FIRST, LessonText, Track, levels, tracks};
use crate::model::progress::{LessonMark, LevelMark};
use crate::model::route::Shelf;
use crate::ui::nav::nav;
use crate::ui::saved::recall;

#[derive(Properties, PartialEq)]
pub struct ShelfProps {
    pub shelf: Shelf,
}

/// The page that lists all lessons or all challenges, with the user's progress.
#[component]
pub fn ShelfPage(props: &ShelfProps) -> Html {
    html! {
        <div class="page shelf" data-testid="shelf">
            { nav(if props.shelf == Shelf::Lessons { "Lessons" } else { "Challenges" }) }
            <main class="reading">{ match props.shelf {
                Shelf::Lessons => all_lessons(),
                Shelf::Levels => all_levels(),
            } }</main>
        </div>
    }
}

fn all_lessons() -> Html {
    html! { <>
        <h2>{ "Lessons" }</h2>
        <p class="intro">{ "Each lesson is one short run. You predict what happens, watch it, and learn why." }</p>
        { for tracks().iter().map(section) }
    </> }
}

/// Shows the lessons of one chapter.
fn section(track: &Track) -> Html {
    let marks: Vec<LessonMark> = track.lessons.iter().map(|lesson| recall(lesson.file).unwrap_or_default()).collect();
    let read = marks.iter().filter(|mark| mark.is_done()).count();
    html! {
        <section class="track" data-track={track.title}>
            <h3>{ track.title }{ " " }<small>{ format!("{read} of {} done", track.lessons.len()) }</small></h3>
            <ol class="lesson-cards">
                { for track.lessons.iter().zip(marks).map(|(lesson, mark)| lesson_card(lesson, mark)) }
            </ol>
        </section>
    }
}

fn lesson_card(lesson: &LessonText, mark: LessonMark) -> Html {
    let (class, state) = match mark {
        _ if lesson.trouble.is_some() => ("unread", "cannot be read".into()),
        mark if mark.is_done() => ("done", "✓ done".to_owned()),
        LessonMark { seen: 0, .. } if lesson.file == FIRST => ("start", "start here".into()),
        LessonMark { seen: 0, .. } => ("", String::new()),
        LessonMark { seen, of, .. } => ("begun", format!("{seen} of {of}")),
    };
    html! {
        <li><a class={classes!("lesson-card", class)} data-lesson={lesson.file}
            href={format!("#lesson/{}", lesson.file)}>
            <span class="head"><b>{ &lesson.title }</b><small class="state">{ state }</small></span>
            <span class="blurb">{ lesson.trouble.as_ref().unwrap_or(&lesson.about) }</span>
        </a></li>
    }
}

fn all_levels() -> Html {
    html! { <>
        <h2>{ "Challenges" }</h2>
        <p class="intro">{ "In each of these stores, one safety rule is off. Break the guarantee with as few faults as \
            you can. Then find out which rule is missing, and replay your run with it." }</p>
        <ul class="lesson-cards">{ for levels().iter().map(level_card) }</ul>
    </> }
}

fn level_card(lesson: &LessonText) -> Html {
    let mark: Option<LevelMark> = recall(lesson.file);
    let par = lesson.level.as_ref().map_or(0, |level| level.par);
    let (class, state) = match mark {
        _ if lesson.trouble.is_some() => ("unread", "cannot be read".into()),
        None => ("", format!("fewest faults: {par}")),
        Some(LevelMark { faults, named }) => {
            let word = if faults == 1 { "fault" } else { "faults" };
            let class = if named && faults <= par { "done" } else { "begun" };
            (class, format!("{}broken with {faults} {word}, fewest: {par}", if named { "✓ " } else { "" }))
        }
    };
    let store = lesson.store.map_or("", |store| catalog::get(store).title);
    html! {
        <li><a class={classes!("lesson-card", class)} data-level={lesson.file} href={format!("#level/{}", lesson.file)}>
            <span class="head"><b>{ &lesson.title }</b><small class="state">{ state }</small></span>
            <span class="blurb">{ lesson.trouble.as_ref().unwrap_or(&lesson.about) }</span>
            <small class="store">{ store }</small>
        </a></li>
    }
}
