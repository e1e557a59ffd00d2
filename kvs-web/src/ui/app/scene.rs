//! The layout that the [`App`] uses for a scene: a run that an author has scripted, with captions, questions and tasks
//! for the reader. The reader's progress through the scene is its [`Playthrough`].
//!
//! A scene consists of a *body* and an optional wrapper. The body is a frame, usually around the stage. It can also
//! be a puzzle, or a *game* in which the reader puts the operations of a history in order.
//!
//! Scenes about code have one of two wrappers: a workbench, where the reader edits the code, or an
//! [*experiment*](RuleExperiment), where the reader switches off safety rules in a listing.

use kvs_lesson::playthrough::{Feedback, Pane, PassageState, Playthrough, RuleExperiment, RunDiagram, SceneAction};
use kvs_lesson::puzzle::Turn;
use kvs_lesson::scene_words::SceneWords;
use kvs_lesson::words::source_location;
use kvs_lesson::workshop::WorkshopFile;
use yew::prelude::*;

use super::panel_cache::PanelGroup;
use super::scene_controls::SceneControls;
use super::solved::solver_name;
use super::{App, AppLocation, Msg, Parts, code, figures, panes, scene_people, seek_status};
use crate::model::front::FIRST_CHAPTER;
use crate::model::guide::{GuideEvent, GuidedPlayer};
use crate::model::problem_report::ProblemReport;
use crate::model::shown_code::latest;
use crate::model::transcript::{Filter, newest_first};
use crate::ui::address::current_url;
use crate::ui::panels::scene_frame::{Controls, ReservedSpace, SceneFrame, Words};
use crate::ui::panels::workbench::WorkbenchLoader;
use crate::ui::panels::{experiment, listing, order, problem_report, puzzle};

/// Renders the scene, or nothing if the run has none. `pane` is the one that the reader has brought to the front.
pub(super) fn view(parts: &Parts<'_>, pane: Option<Pane>) -> Html {
    parts.player.guided(|run| match run.playthrough() {
        Some(playthrough) => SceneView::new(parts, pane, run, playthrough).render(),
        None => Html::default(),
    })
}

/// Whether the stage can be seen. `chosen` is the pane that the reader has brought to the front.
pub(super) fn shows_stage(run: &GuidedPlayer, chosen: Option<Pane>) -> bool {
    run.playthrough().is_none_or(|playthrough| {
        let panes = playthrough.panes(run.display.figure, run.display.shows_code);
        pane_in_frame(playthrough, playthrough.front_pane(&panes, chosen)) == Pane::Stage
    })
}

/// Returns the pane that the frame shows. Beside a listing, the panes are those of the whole scene, and the frame has
/// only one picture.
fn pane_in_frame(playthrough: &Playthrough, front_pane: Pane) -> Pane {
    let header = &playthrough.scene().header;
    match header.figure {
        Some(figure) if header.hides_stage() => Pane::Figure(figure),
        _ if header.listing.is_some() => Pane::Stage,
        _ => front_pane,
    }
}

/// The state that the methods for rendering a scene share. It lives for one render.
struct SceneView<'a> {
    parts: &'a Parts<'a>,
    ctx: &'a Context<App>,
    run: &'a GuidedPlayer,
    playthrough: &'a Playthrough,
    /// The names of the clients, which are emphasized wherever a text mentions them.
    clients: Vec<String>,
    panes: Vec<Pane>,
    /// The pane that is shown if there is no room for all of them.
    front_pane: Pane,
    on_action: Callback<SceneAction>,
}

impl<'a> SceneView<'a> {
    fn new(parts: &'a Parts<'a>, pane: Option<Pane>, run: &'a GuidedPlayer, playthrough: &'a Playthrough) -> Self {
        let ctx = parts.ctx;
        let player = &run.player;
        let clients = player
            .config()
            .client_ids()
            .map(|id| player.names().name(id).into())
            .collect();
        let panes = playthrough.panes(run.display.figure, run.display.shows_code);
        let front_pane = playthrough.front_pane(&panes, pane);
        let on_action = ctx.link().callback(|action| Msg::Guide(GuideEvent::Scene(action)));
        Self {
            parts,
            ctx,
            run,
            playthrough,
            clients,
            panes,
            front_pane,
            on_action,
        }
    }

    fn render(&self) -> Html {
        let Self { parts, playthrough, .. } = self;
        let header = &playthrough.scene().header;
        let title = playthrough.scene().title().unwrap_or_else(|| "Scene".into());
        let phase = match playthrough.state() {
            PassageState::Playing => "playing",
            PassageState::Asking => "asking",
            PassageState::Waiting => "waiting",
            PassageState::ReadersTurn => "turn",
            PassageState::End => "end",
        };

        html! {
            <section class="scene" aria-label={title} data-testid="scene" data-phase={phase}
                data-success={playthrough.success().map(solver_name)}
                data-captioned={playthrough.may_show_book_caption().then_some("")}
                data-stroke={playthrough.awaits_partition(&self.run.player).then_some("")}>
                { parts.notice_bar() }
                if header.has_workbench() {
                    { self.workbench() }
                } else if let Some(experiment) = playthrough.experiment() {
                    <div class="scene-trial" data-front={panes::name(self.front_pane)}>
                        { self.tabs() }
                        { self.body() }
                        { self.listing_and_search(experiment) }
                    </div>
                } else {
                    { self.body() }
                }
                if !self.panes.contains(&Pane::Code) { { code::viewer(parts) } }
                { self.links() }
            </section>
        }
    }

    fn body(&self) -> Html {
        let header = &self.playthrough.scene().header;
        html! {
            if header.lattice.is_some() {
                // The workbench draws lattices itself, so the body stays empty.
            } else if let Some(game) = self.playthrough.game() {
                { order::frame(game, &self.clients, &self.on_action) }
            } else if let Some(diagram) = self.playthrough.puzzle_diagram() {
                { self.puzzle(diagram) }
            } else {
                { self.story() }
            }
        }
    }

    fn puzzle(&self, diagram: &RunDiagram) -> Html {
        // A scene's controls are normally disabled while it shows a puzzle. Enable the settings, since the reader may
        // still change those.
        let settings = SceneControls {
            disabled: false,
            ..self.controls()
        }
        .settings();
        let on_turn = self.on_action.reform(SceneAction::Turn);
        let words = Words {
            reserved: html! { <ReservedSpace scene={self.playthrough.scene().clone()} /> },
            clients: &self.clients,
            ..Words::default()
        };
        puzzle::puzzle_frame(diagram, self.playthrough.success(), words, settings, &on_turn)
    }

    /// Renders a scene that plays on the clock, with one of its panes.
    fn story(&self) -> Html {
        let Self { parts, playthrough, .. } = self;
        let scene = playthrough.scene();
        let controls = self.controls();
        let has_listing = scene.header.listing.is_some();
        let has_stage = !scene.header.hides_stage();
        let has_figure = self.run.display.figure.is_some() && !(has_listing && has_stage);
        let front = panes::name(pane_in_frame(playthrough, self.front_pane));

        let picture = html! { <>
            if front == "figure" { { scene_people::row(self.ctx, self.run) } }
            <div class="scene-panes" data-front={front} data-size={<&str>::from(scene.picture_size())}>
                { seek_status::view(parts) }
                if has_stage { { parts.stage.view(parts) } }
                if has_figure { { figures::frame(parts) } }
                if !has_listing { { code::viewer(parts) } }
            </div>
            <p class="sr-only" aria-live="polite" data-testid="scene-reply">{ self.latest_request() }</p>
            if !has_listing { { controls.settings_and_buttons() } }
        </> };
        let words = Words {
            current: SceneWords::of_story(playthrough, &self.run.player),
            clients: &self.clients,
            on_answer: self.on_action.reform(SceneAction::Answer),
            aside: html! { <span class="scene-time" data-testid="scene-time">{ self.waiting_hint() }</span> },
            offers: html! { if self.ctx.props().location == AppLocation::Front { { self.ways_onward() } } },
            reserved: html! { <ReservedSpace scene={scene.clone()} /> },
        };
        let frame = SceneFrame {
            class: classes!(scene.plays_in_rounds().then_some("scene-rounds")),
            words,
            picture,
            controls: Controls {
                views: html! { if !has_listing { { self.tabs() } } },
                ..controls.standard()
            },
        };
        frame.render()
    }

    /// Renders what a visitor of the front page can do after her attempt.
    fn ways_onward(&self) -> Html {
        let feedback = self.playthrough.text_below().feedback;
        let has_missed = matches!(feedback, Some(Feedback::Miss(_) | Feedback::DeadEnd(_)));
        let onclick = self.on_action.reform(|_| SceneAction::Again);
        html! {
            if self.playthrough.is_finished() {
                <p class="onward">
                    <a class="button primary" href={FIRST_CHAPTER} data-testid="first-chapter">
                        { "Start with chapter 1" }
                    </a>
                    <a class="button" href="#zoo">{ "Try five stores" }</a>
                </p>
            } else if has_missed {
                <p class="onward"><button class="primary" {onclick}>{ "Try again" }</button></p>
            }
        }
    }

    /// Tells screen readers what the stage shows only on a person's card: the latest request, or its reply.
    fn latest_request(&self) -> Option<String> {
        let player = &self.run.player;
        if player.recording().has_traffic(player.now()) {
            return None;
        }
        Some(newest_first(player, Filter::Clients).next()?.text)
    }

    fn waiting_hint(&self) -> &'static str {
        if self.playthrough.waits_for_action(&self.run.player) {
            "Time stands still until you act."
        } else if self.run.preferences.reduces_motion && self.playthrough.waits_for_time(&self.run.player) {
            "Press Step to let more time pass."
        } else {
            ""
        }
    }

    fn tabs(&self) -> Html {
        panes::tabs(self.ctx, self.playthrough, &self.panes, self.front_pane)
    }

    fn controls(&self) -> SceneControls<'_> {
        SceneControls {
            ctx: self.ctx,
            run: self.run,
            playthrough: self.playthrough,
            clients: &self.clients,
            on_action: &self.on_action,
            disabled: self.playthrough.is_locked(),
        }
    }

    fn workbench(&self) -> Html {
        let Self { ctx, playthrough, .. } = self;
        let playground_url = ctx
            .props()
            .embedding()
            .map(|embedding| embedding.page.to_string())
            .unwrap_or_default();
        let on_reveal = ctx.link().callback(|()| Msg::Redraw);
        let on_solved = ctx.link().callback(Msg::Solved);
        let on_refuted = ctx.link().callback(|()| Msg::Refuted);
        let on_report = self.on_problem_report();
        let on_restore = self.on_action.reform(|moves| SceneAction::Turn(Turn::Restore(moves)));
        html! {
            <WorkbenchLoader scene={playthrough.scene().clone()} clients={self.clients.clone()}
                attack={playthrough.attack().to_vec()} {playground_url} is_finished={playthrough.is_finished()}
                {on_reveal} {on_solved} {on_refuted} {on_report} {on_restore}>
                { self.body() }
            </WorkbenchLoader>
        }
    }

    /// Renders the listing, in which the reader can switch rules off, and the panel that searches for a run that fails
    /// as a result.
    fn listing_and_search(&self, experiment: &RuleExperiment) -> Html {
        let link = self.ctx.link();
        let on_action = link.callback(|action| Msg::Guide(GuideEvent::Scene(SceneAction::Experiment(action))));
        let on_report = link.callback(|report| Msg::Guide(GuideEvent::Searched(report)));

        // If the scene shows the diagram of a failure or a puzzle, highlight the line of the listing at which a
        // disabled rule would have acted. Otherwise, highlight the line that has just run.
        let failure = experiment.failure().map(|(_, diagram)| diagram);
        let marked_line = match failure.or(self.playthrough.puzzle_diagram()) {
            Some(diagram) => diagram.missing_rule(),
            None => latest(self.run).and_then(|latest| source_location(latest.line)),
        };

        html! { <>
            { listing::listing(self.playthrough.scene(), experiment, marked_line.as_deref(), &on_action) }
            { experiment::search_panel(experiment, &self.clients, &on_action) }
            if let Some(job) = experiment.job().cloned() { <experiment::Searcher {job} {on_report} /> }
        </> }
    }

    /// Renders the links below the scene: to its earlier parts, to the book, to a problem report and to the playground.
    fn links(&self) -> Html {
        let Self {
            parts,
            playthrough,
            on_action,
            ..
        } = self;
        let current_text = playthrough.text_above();
        let back_label = if current_text.is_other_ending {
            "◀ From the start"
        } else {
            "◀ Without the fix"
        };
        // A scene can begin with games in which the reader puts a history in order. Once the reader is past them, offer
        // a link back.
        let has_left_games = playthrough.game().is_none() && !playthrough.scene().games.is_empty();
        let has_workbench = playthrough.scene().header.has_workbench();
        let take_over = parts
            .panels
            .render(PanelGroup::PlaygroundLink, || self.take_over_link().unwrap_or_default());

        html! {
            <p class="scene-links">
                if current_text.is_second_part {
                    <button class="quiet" data-testid="scene-back" onclick={on_action.reform(|_| SceneAction::Back)}>
                        { back_label }
                    </button>
                }
                if has_left_games {
                    <button class="quiet" data-testid="scene-games" onclick={on_action.reform(|_| SceneAction::Games)}>
                        { "◀ The history" }
                    </button>
                }
                // A workbench renders its own link for reporting a problem, which includes the reader's code.
                if !has_workbench {
                    { problem_report::link(self.on_problem_report().reform(|_| current_url())) }
                }
                if !has_workbench { { take_over } }
            </p>
        }
    }

    /// Renders the link that continues the run in the playground, without the scene. The playground doesn't have the
    /// store of an author's file, so that opens in the Workshop.
    fn take_over_link(&self) -> Option<Html> {
        let (address, label) = match self.parts.authors_file() {
            Some(file) => {
                let name = file.path.rsplit('/').next()?;
                let address = WorkshopFile::new(name, &file.text).ok()?.address();
                (format!("workshop/{address}"), "Open it in the Workshop ↗")
            }
            None => (self.run.link(), "Take over from here ↗"),
        };
        let embedding = self.ctx.props().embedding();
        let page = embedding.map_or("", |embedding| &embedding.page);
        let href = format!("{page}#{address}");
        let target = embedding.is_some().then_some("_blank");
        Some(html! { <a class="take-over" {href} {target} rel="noopener" data-testid="open-page">{ label }</a> })
    }

    /// Returns the callback that opens a problem report. Its argument is the URL of the scene.
    fn on_problem_report(&self) -> Callback<String> {
        let player = self.parts.player.clone();
        let playground = self.ctx.props().embedding().map(|embedding| embedding.page.clone());
        self.ctx.link().batch_callback(move |scene_url: String| {
            let this_page = scene_url.split('#').next()?;
            let playground = playground.as_deref().unwrap_or(this_page);
            let report = player.guided(|run| ProblemReport::new(run, &scene_url, playground))?;

            let has_opened = problem_report::open(&report);
            if has_opened {
                return None;
            }
            Some(Msg::Notice(Some("This site's address for reports isn't valid.".into())))
        })
    }
}
