use kvs_core::fault::Fault;
use kvs_sim::check::Standing;
use kvs_sim::schedule::QuizAnswer;
use web_sys::{Element, ScrollLogicalPosition};
use yew::prelude::*;

use super::caption::with_terms;
use crate::model::challenge::{Challenge, ChallengeStep, Scene, Won};
use crate::model::guide::GuidedPlayer;
use crate::model::{guide, lessons, sentence};
use crate::ui::focus::scroll_to;
use crate::ui::saved::{recall, remember};
use crate::ui::shared_player::SharedPlayer;
use kvs_draw::player::Player;

#[derive(Properties, PartialEq)]
pub struct ChallengeBannerProps {
    pub store: SharedPlayer,
    pub on_step: Callback<guide::GuideStep>,
}

/// Shows the challenge that the user plays: the guarantee to break, the faults used so far, and the result. Saves the
/// best result in our own challenges. Those of authors have no solution to show, and no links to other pages.
#[component]
pub fn ChallengeBanner(props: &ChallengeBannerProps) -> Html {
    let section = use_node_ref();
    let result = props.store.guided(|run| run.guide.challenge().and_then(|each| Some((each.task.file?, each.mark()?))));
    {
        let section = section.clone();
        use_effect_with(result, move |result| {
            let Some((file, mark)) = *result else { return };
            remember(file, recall(file).map_or(mark, |before| mark.or_better(before)));
            let question =
                section.cast::<Element>().and_then(|section| section.query_selector("[data-testid=won]").ok()?);
            question.iter().for_each(|question| scroll_to(question, ScrollLogicalPosition::Nearest));
        });
    }
    let on_step = props.on_step.reform(guide::GuideStep::Level);
    let banner = |run: &GuidedPlayer| Some(banner(run.guide.challenge()?, &run.player, &on_step, section));
    props.store.guided(banner).unwrap_or_default()
}

fn banner(challenge: &Challenge, player: &Player, on_step: &Callback<ChallengeStep>, section: NodeRef) -> Html {
    let level = &challenge.task.level;
    let step = |step: ChallengeStep| on_step.reform(move |_: MouseEvent| step);
    let file = challenge.task.file;
    let body = match (challenge.scene(player), challenge.won()) {
        (Scene::Elsewhere, _) => html! { <>
            <p>{ "You changed an option. The challenge waits here." }</p>
            <div class="verbs">
                <button class="primary" onclick={step(ChallengeStep::Again)}>{ "Back to the challenge" }</button>
            </div>
        </> },
        (Scene::Whole, _) => whole(challenge, on_step),
        (Scene::Broken, Some(won)) => won_it(challenge, won, on_step),
        (Scene::Broken, None) => html! { <>
            { standing(&challenge.attempt().standing) }
            <div class="verbs">
                if !challenge.attempt().faults.is_empty() {
                    <button onclick={step(ChallengeStep::Again)}>{ "Start again" }</button>
                }
                if let Some(file) = file {
                    <a class="button quiet" data-testid="one-way" href={format!("#lesson/{file}")}>
                        { "Show a solution" }
                    </a>
                }
            </div>
        </> },
    };
    let faults = &challenge.attempt().faults;
    html! {
        <section ref={section} class="panel level" aria-labelledby="level-title" data-testid="level">
            <header>
                <h2 id="level-title">{ &challenge.task.title }</h2>
                if file.is_some() { <a class="quiet" href="#levels">{ "All challenges" }</a> }
                <button class="quiet" onclick={step(ChallengeStep::Leave)}>{ "Close the challenge" }</button>
            </header>
            <p>{ &challenge.task.about }</p>
            <p class="goal">
                <b>{ "Break this guarantee: " }</b><b class="promised">{ level.goal.title() }</b>
                { ". " }{ level.goal.meaning() }
            </p>
            <p class="score">
                <span data-testid="faults" data-faults={faults.len().to_string()}>
                    <b>{ format!("Faults used: {}", faults.len()) }</b>{ listed(faults) }
                </span>
                <span class="par">{ format!("Fewest known: {}.", level.par) }</span>
            </p>
            { body }
        </section>
    }
}

fn standing(standing: &Standing) -> Html {
    let (class, sign, words) = match standing {
        Standing::Kept => (
            "fine",
            "✓",
            "The guarantee holds so far. Cut a link, crash a server or drop a message, and send requests.".into(),
        ),
        Standing::Open => ("hint", "…", "Not decided yet. Let time pass.".into()),
        Standing::Broken(why) => ("trouble", "✕", sentence(why)),
        Standing::Over(faults) => {
            let faults = faults.iter().map(ToString::to_string).collect::<Vec<_>>().join(", ");
            (
                "hint",
                "–",
                format!("That doesn't count: this store gives no such guarantee after {faults}. Start again."),
            )
        }
    };
    html! {
        <p class={classes!("standing", class)} role="status" data-testid="standing">
            <span aria-hidden="true">{ sign }{ " " }</span>{ words }
        </p>
    }
}

/// Shows with how many faults the guarantee was broken, and asks which rule is missing.
fn won_it(challenge: &Challenge, won: &Won, on_step: &Callback<ChallengeStep>) -> Html {
    let step = |step: ChallengeStep| on_step.reform(move |_: MouseEvent| step);
    let par = challenge.task.level.par as usize;
    let verdict = match won.faults.len() {
        faults if faults < par => format!("Broken with {}. That is fewer than in our solution.", counted(faults)),
        faults if faults == par => format!("Broken with {}, the fewest known.", counted(faults)),
        faults => format!("Broken with {}. It is possible with {par}.", counted(faults)),
    };
    let is_named = challenge.is_named();
    html! { <>
        <p class="standing trouble" role="status" data-testid="won">
            <span aria-hidden="true">{ "✕ " }</span><b>{ verdict }</b>{ " " }{ sentence(&won.why) }
        </p>
        <p><b>{ "Which rule is missing?" }</b></p>
        <div class="verbs answers">
            { for (0..challenge.task.level.rules.len()).map(|rule| guess(challenge, rule, on_step)) }
        </div>
        if let Some(rule) = challenge.guesses().last().and_then(|guess| challenge.task.level.rules.get(*guess)) {
            <p class={if rule.is_right { "fine" } else { "hint" }} role="status" data-testid="why">
                <b>{ if rule.is_right { "Right. " } else { "Not this one. " } }</b>{ with_terms(&rule.why) }
            </p>
        }
        <div class="verbs">
            if is_named {
                <button class="primary" data-testid="with-rule" onclick={step(ChallengeStep::Whole)}>
                    { "Replay with this rule on" }
                </button>
            }
            <button data-testid="again" onclick={step(ChallengeStep::Again)}>
                { if won.faults.len() > par { "Try again with fewer" } else { "Try again" } }
            </button>
        </div>
    </> }
}

fn guess(challenge: &Challenge, rule: usize, on_step: &Callback<ChallengeStep>) -> Html {
    let is_tried = challenge.guesses().contains(&rule);
    let QuizAnswer { text, is_right, .. } = &challenge.task.level.rules[rule];
    let (class, sign) = match (is_tried, is_right) {
        (true, true) => ("yes", "✓ "),
        (true, false) => ("no", "✕ "),
        (false, _) => ("", ""),
    };
    let onclick = on_step.reform(move |_: MouseEvent| ChallengeStep::Guess(rule));
    html! {
        <button {class} disabled={is_tried || challenge.is_named()} data-testid="rule"
            data-right={is_right.to_string()} {onclick}>
            { sign }{ text }
        </button>
    }
}

/// Shows the result of the same run in the store that has the rule.
fn whole(challenge: &Challenge, on_step: &Callback<ChallengeStep>) -> Html {
    let step = |step: ChallengeStep| on_step.reform(move |_: MouseEvent| step);
    let rule = challenge.task.level.rules.iter().find(|rule| rule.is_right).map_or("", |rule| &rule.text);
    let words = match &challenge.attempt().standing {
        Standing::Kept => "the guarantee holds.".into(),
        Standing::Over(_) => "the guarantee no longer applies.".into(),
        Standing::Open => "it is not decided yet.".into(),
        Standing::Broken(why) => format!("it breaks, too: {why}."),
    };
    let is_kept = challenge.attempt().standing == Standing::Kept;
    html! { <>
        <p class={classes!("standing", if is_kept { "fine" } else { "hint" })} role="status" data-testid="whole">
            <span aria-hidden="true">{ if is_kept { "✓ " } else { "… " } }</span><b>{ "The rule is on" }</b>
            { format!(" ({rule}). Same seed, same faults, and {words}") }
        </p>
        <p>{ "Replay it with the time bar, or go on: can you still break it?" }</p>
        <div class="verbs">
            if let Some(next) = challenge.task.file.and_then(lessons::after_level) {
                <a class="button primary" href={format!("#level/{}", next.file)}>{ "Next: " }{ &next.title }</a>
            }
            <button onclick={step(ChallengeStep::Broken)}>{ "Back to the broken run" }</button>
            if challenge.task.file.is_some() { <a class="button" href="#levels">{ "All challenges" }</a> }
        </div>
    </> }
}

fn counted(faults: usize) -> String {
    match faults {
        0 => "no fault".into(),
        1 => "1 fault".into(),
        many => format!("{many} faults"),
    }
}

/// Lists the faults in parentheses.
fn listed(faults: &[Fault]) -> String {
    match faults {
        [] => ".".into(),
        faults => format!(" ({}).", faults.iter().map(ToString::to_string).collect::<Vec<_>>().join(", ")),
    }
}
