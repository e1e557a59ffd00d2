//! The frame of a scene: its text and buttons, the stage, the controls, and the answers or the green line.

use kvs_draw::command::Command;
use kvs_draw::player::{Followed, Player};
use kvs_lesson::playthrough::{Pane, PassageState, Playthrough, RuleExperiment, SceneStep, Success, clock_reading};
use kvs_lesson::puzzle::Turn;
use kvs_lesson::words::place_of;
use kvs_process::options::OptionKind;
use kvs_sim::schedule::{Control, OptionControl, SceneButton, Statement};
use yew::prelude::*;

use super::turns::PanelGroup;
use super::{App, Msg, Place, panes};
use crate::model::code::latest;
use crate::model::front::FIRST_CHAPTER;
use crate::model::guide::{GuideStep, GuidedPlayer};
use crate::model::problem_report::ProblemReport;
use crate::ui::panels::emphasis::with_people;
use crate::ui::panels::scene_texts::{Reserved, foot, head};
use crate::ui::panels::workbench::{WorkbenchView, address};
use crate::ui::panels::{listing, notice, order, problem_report, puzzle, trial, value_of};

impl App {
    /// Returns the frame of the scene. Empty if the run has none.
    pub(super) fn scene(&self, ctx: &Context<Self>) -> Html {
        self.store
            .guided(|run| run.playthrough.as_ref().map(|reading| self.scene_frame(ctx, run, reading)))
            .unwrap_or_default()
    }

    fn scene_frame(&self, ctx: &Context<Self>, run: &GuidedPlayer, reading: &Playthrough) -> Html {
        let player = &run.player;
        let scene = reading.scene();
        let on_step = ctx.link().callback(|step| Msg::Step(GuideStep::Scene(step)));
        let clients: Vec<String> = player.config().client_ids().map(|id| player.names().name(id).into()).collect();
        let reserved = |is_head| html! { <Reserved scene={scene.clone()} clients={clients.clone()} {is_head} /> };
        let phase = match reading.phase() {
            PassageState::Playing => "playing",
            PassageState::Asking => "asking",
            PassageState::Waiting => "waiting",
            PassageState::Turn => "turn",
            PassageState::End => "end",
        };
        let success = reading.success().map(|by| if by == Success::Reader { "reader" } else { "author" });
        let time = match reading.phase() {
            PassageState::Asking => "Time stands still until you answer.",
            _ if reading.waits_for_action(player) => "Time stands still until you act.",
            _ => "",
        };
        let panes = reading.panes(run.figure, run.shows_code);
        let front = reading.front_pane(&panes, self.pane);
        let tabs = || panes::tabs(ctx, reading, &panes, front);
        let body = html! {
            if scene.header.lattice.is_some() {
                // The workbench draws it.
            } else if let Some((game, is_last)) = reading.game() {
                { order::frame(game, is_last, &clients, &on_step) }
            } else if let Some(sheet) = reading.sheet() {
                <div class="scene-box scene-board">{ puzzle::frame(
                    sheet, None, reading.success(), settings(reading, player, false, &on_step), &clients,
                    &on_step.reform(SceneStep::Turn),
                ) }</div>
            } else if scene.header.listing.is_some() {
                <div class="scene-box">
                    <header>
                        <div class="scene-texts"><div>{ head(reading.head(), &clients) }</div></div>
                        <div class="scene-verbs">
                            <button data-testid="scene-again" onclick={on_step.reform(|_| SceneStep::Again)}>
                                { "Again" }
                            </button>
                            { pause(ctx, run, reading) }
                        </div>
                    </header>
                    { self.stage(ctx) }
                </div>
            } else { <div class="scene-box">
                <header>
                    <div class="scene-texts">
                        <div aria-live="polite" data-testid="scene-head">{ head(reading.head(), &clients) }</div>
                        { reserved(true) }
                    </div>
                    { verbs(ctx, run, reading, &on_step) }
                </header>
                <div class="scene-panes" data-front={panes::name(front)}>
                    { self.stage(ctx) }
                    if run.figure.is_some() { { self.figure_frame(ctx) } }
                    { self.code(ctx) }
                    { tabs() }
                    <p class="scene-time" role="status" data-testid="scene-time">{ time }</p>
                </div>
                if scene.header.shows_path { { path_steps(ctx, reading, player, &clients) } }
                { controls(reading, player, &clients, &on_step) }
                <div class="scene-texts">
                    <div class="scene-foot" aria-live="polite" tabindex="-1" data-testid="scene-foot">
                        { foot(reading.foot(), &clients, Some(&on_step.reform(SceneStep::Answer))) }
                    </div>
                    { reserved(false) }
                </div>
            </div> }
        };
        html! {
            <section class="scene" aria-label={scene.header.title.clone().unwrap_or_else(|| "Scene".into())}
                data-testid="scene" data-phase={phase} data-success={success}
                data-captioned={reading.fits_caption().then_some("")}
                data-stroke={reading.awaits_stroke(player).then_some("")}>
                { notice::notice(self.notice.as_ref(), ctx.link().callback(|()| Msg::Notice(None))) }
                if scene.header.has_workbench() {
                    <WorkbenchView scene={scene.clone()} clients={clients.clone()} attack={reading.attack().to_vec()}
                        page={ctx.props().embedded().map(|embedded| embedded.page.to_string()).unwrap_or_default()}
                        is_finished={reading.is_finished()} on_reveal={ctx.link().callback(|()| Msg::Redraw)}
                        on_solved={ctx.link().callback(Msg::Solved)} on_report={self.on_report(ctx)}
                        on_restore={on_step.reform(|moves| SceneStep::Turn(Turn::Restore(moves)))}>
                        { body }
                    </WorkbenchView>
                } else if let Some(trial) = reading.trial() {
                    <div class="scene-trial" data-front={panes::name(front)}>
                        { tabs() }{ body }{ code_and_search(ctx, run, (reading, trial), &clients) }
                    </div>
                } else {
                    { body }
                }
                if !panes.contains(&Pane::Code) { { self.code(ctx) } }
                { self.scene_links(ctx, reading, &on_step) }
            </section>
        }
    }

    /// Returns the callback that opens a report of a problem. It takes the address of the scene.
    fn on_report(&self, ctx: &Context<Self>) -> Callback<String> {
        let store = self.store.clone();
        let playground = ctx.props().embedded().map(|embedded| embedded.page.clone());
        ctx.link().batch_callback(move |scene_address: String| {
            let this_page = scene_address.split('#').next()?;
            let playground = playground.as_deref().unwrap_or(this_page);
            let report = store.guided(|run| ProblemReport::new(run, &scene_address, playground))?;
            if problem_report::open(&report) {
                return None;
            }
            Some(Msg::Notice(Some("This site's address for reports isn't valid.".into())))
        })
    }

    /// Returns the ways out of the scene: to its first part, to the store's page, and from the front page to the book.
    fn scene_links(&self, ctx: &Context<Self>, reading: &Playthrough, on_step: &Callback<SceneStep>) -> Html {
        let embedded = ctx.props().embedded();
        let take_over = self.turns.show(PanelGroup::Origin, || {
            let page = embedded.map_or("", |embedded| &embedded.page);
            let href = format!("{page}#{}", self.store.guided(GuidedPlayer::link));
            html! {
                <a class="take-over" {href} target={embedded.map(|_| "_blank")} rel="noopener" data-testid="open-page">
                    { "Take over from here ↗" }
                </a>
            }
        });
        html! {
            <p class="scene-links">
                if reading.head().is_fixed {
                    <button class="quiet" data-testid="scene-back" onclick={on_step.reform(|_| SceneStep::Back)}>
                        { if reading.head().is_other_ending { "◀ From the start" } else { "◀ Without the fix" } }
                    </button>
                }
                if reading.game().is_none() && !reading.scene().games.is_empty() {
                    <button class="quiet" data-testid="scene-games" onclick={on_step.reform(|_| SceneStep::Games)}>
                        { "◀ The history" }
                    </button>
                }
                if ctx.props().place == Place::Front {
                    <a class={classes!("button", "primary", (!reading.is_finished()).then_some("reserved"))}
                        href={FIRST_CHAPTER} data-testid="first-chapter">{ "Start with chapter 1" }</a>
                }
                // A workbench has its own link, which adds the reader's code.
                if !reading.scene().header.has_workbench() {
                    { problem_report::link(self.on_report(ctx).reform(|_| address())) }
                }
                if reading.sheet().is_none() && !reading.scene().header.has_workbench()
                    && self.authors_file().is_none() {
                    { take_over }
                }
            </p>
        }
    }
}

/// Returns the listing, the search, and its failure.
fn code_and_search(
    ctx: &Context<App>,
    run: &GuidedPlayer,
    (reading, trial): (&Playthrough, &RuleExperiment),
    clients: &[String],
) -> Html {
    let on_step = ctx.link().callback(|step| Msg::Step(GuideStep::Scene(SceneStep::Trial(step))));
    let on_report = ctx.link().callback(|report| Msg::Step(GuideStep::Searched(report)));
    let place = match trial.failure().map(|(_, sheet)| sheet).or(reading.sheet()) {
        Some(sheet) => sheet.missing_rule(),
        None => latest(run).and_then(|latest| place_of(latest.line)),
    };
    html! { <>
        { listing::listing(reading.scene(), trial, place.as_deref(), &on_step) }
        { trial::trial(trial, clients, &on_step) }
        if let Some(job) = trial.job().cloned() { <trial::Searcher {job} {on_report} /> }
    </> }
}

/// Returns Next, Show me, Again and Pause. A scene always shows the same ones, so that none of them moves.
fn verbs(ctx: &Context<App>, run: &GuidedPlayer, reading: &Playthrough, on_step: &Callback<SceneStep>) -> Html {
    let button = |step: SceneStep, testid: &'static str, label: &'static str, is_enabled: bool, is_primary: bool| {
        let onclick = on_step.reform(move |_: MouseEvent| step.clone());
        html! {
            <button class={is_primary.then_some("primary")} data-testid={testid} disabled={!is_enabled} {onclick}>
                { label }
            </button>
        }
    };
    let is_due = matches!(reading.phase(), PassageState::Waiting | PassageState::End) || reading.success().is_some();
    html! {
        <div class="scene-verbs">
            if reading.scene().has_stops() {
                { button(SceneStep::Next, "scene-next", "Next", reading.has_next(), reading.has_next() && is_due) }
            }
            if reading.scene().has_task() {
                { button(SceneStep::ShowMe, "scene-show", "Show me", reading.has_task(), false) }
            }
            { button(SceneStep::Again, "scene-again", "Again", true, false) }
            { pause(ctx, run, reading) }
        </div>
    }
}

fn pause(ctx: &Context<App>, run: &GuidedPlayer, reading: &Playthrough) -> Html {
    let label = match (run.reduces_motion, run.player.is_playing()) {
        (true, _) => "Step",
        (false, true) => "Pause",
        (false, false) => "Play",
    };
    html! {
        <button class="scene-pause" data-testid="scene-pause"
            disabled={matches!(reading.phase(), PassageState::Asking | PassageState::Waiting)}
            onclick={ctx.link().callback(|_: MouseEvent| Msg::Command(Command::TogglePlay))}>{ label }</button>
    }
}

/// Returns the sentence about the current step of a request, between buttons for the previous and the next one.
fn path_steps(ctx: &Context<App>, reading: &Playthrough, player: &Player, clients: &[String]) -> Html {
    let followed = player.followed();
    let sentence = followed.map_or_else(|| "The steps of a request appear here.".into(), Followed::caption);
    let previous = followed.and_then(|followed| followed.position.checked_sub(1));
    let next = followed.filter(|followed| followed.step().is_some()).map(|followed| followed.position + 1);
    let button = |position: Option<usize>, sign: &'static str, label: &'static str| {
        let disabled = position.is_none() || reading.is_locked();
        let onclick = ctx.link().batch_callback(move |_: MouseEvent| Some(Msg::Command(Command::ShowStep(position?))));
        html! { <button aria-label={label} title={label} {disabled} {onclick}>{ sign }</button> }
    };
    html! {
        <div class="scene-path" data-testid="scene-path">
            { button(previous, "◀", "Previous step") }
            <p aria-live="polite">{ with_people(&sentence, clients) }</p>
            { button(next, "▶", "Next step") }
        </div>
    }
}

/// Returns the settings and the dials.
fn settings(reading: &Playthrough, player: &Player, disabled: bool, on_step: &Callback<SceneStep>) -> Vec<Html> {
    let mut all = Vec::new();
    for (control, each) in reading.scene().header.controls.iter().enumerate() {
        let on_move = on_step.reform(move |position| SceneStep::Move { control, position });
        let state = ControlState { position: reading.position(control, player), disabled, on_move };
        all.push(match each {
            Control::Setting(setting) if setting.is_range => {
                state.slider(setting.option, &setting.label, &setting.values)
            }
            Control::Setting(setting) => state.choice(setting, player),
            Control::Dial(dial) => {
                let mut numbers: Vec<String> = dial.positions.iter().map(|(number, _)| number.to_string()).collect();
                if let Some((position, reading)) = state.position.zip(clock_reading(dial, player)) {
                    numbers[position] = reading.to_string();
                }
                state.slider("dial", &dial.label, &numbers)
            }
        });
    }
    all
}

/// Returns the settings, the dials, and the buttons that are not on the stage.
fn controls(reading: &Playthrough, player: &Player, clients: &[String], on_step: &Callback<SceneStep>) -> Html {
    let front = &reading.scene().header;
    let disabled = reading.is_locked();
    let mut all = settings(reading, player, disabled, on_step);
    for (index, SceneButton { label, statements }) in front.buttons.iter().enumerate() {
        if !matches!(statements[..], [Statement::Call { .. }]) {
            let onclick = on_step.reform(move |_: MouseEvent| SceneStep::Press(index));
            let label = with_people(label.as_deref().unwrap_or_default(), clients);
            all.push(html! { <button data-testid="scene-button" {disabled} {onclick}>{ label }</button> });
        }
    }
    html! { if !all.is_empty() { <div class="scene-controls">{ for all }</div> } }
}

/// The state of a setting or a dial.
struct ControlState {
    /// The index of its value.
    position: Option<usize>,
    disabled: bool,
    on_move: Callback<usize>,
}

impl ControlState {
    fn slider(&self, name: &'static str, label: &str, values: &[String]) -> Html {
        let on_move = self.on_move.clone();
        let oninput = move |event: InputEvent| {
            if let Ok(position) = value_of(&event).parse() {
                on_move.emit(position);
            }
        };
        let shown = self.position.map_or("–", |position| &values[position]).to_owned();
        html! {
            <label class="scene-slider">
                <span>{ label }</span>
                <input type="range" min="0" max={(values.len() - 1).to_string()} disabled={self.disabled} {oninput}
                    value={self.position.unwrap_or(0).to_string()} aria-valuetext={shown.clone()}
                    data-testid={format!("scene-{name}")} />
                <b aria-hidden="true">{ shown }</b>
            </label>
        }
    }

    /// Returns a switch, or a button for each value.
    fn choice(&self, setting: &OptionControl, player: &Player) -> Html {
        let (testid, disabled) = (format!("scene-{}", setting.option), self.disabled);
        let option = player.config().options().find(|(option, _)| option.name == setting.option);
        let labels = match option.map(|(option, _)| option.kind) {
            Some(OptionKind::Switch) => {
                let is_on = self.position.is_some_and(|position| setting.values[position] == "on");
                let other = usize::from(self.position == Some(0));
                return html! {
                    <button class="switch" role="switch" aria-checked={is_on.to_string()} data-testid={testid}
                        {disabled} onclick={self.on_move.reform(move |_: MouseEvent| other)}>
                        <i aria-hidden="true"></i>{ &setting.label }
                    </button>
                };
            }
            Some(OptionKind::Choice(labels)) => labels,
            _ => &[],
        };
        let button = |(position, value): (usize, &String)| {
            let label = labels.iter().find(|(name, _)| name == value).map_or(value.as_str(), |(_, label)| label);
            html! {
                <button aria-pressed={(self.position == Some(position)).to_string()} data-value={value.clone()}
                    {disabled} onclick={self.on_move.reform(move |_: MouseEvent| position)}>{ label }</button>
            }
        };
        html! {
            <div class="scene-choice" role="group" aria-label={setting.label.clone()} data-testid={testid}>
                <span aria-hidden="true">{ &setting.label }</span>{ for setting.values.iter().enumerate().map(button) }
            </div>
        }
    }
}
