//! The zoo's page: each type that it offers works, the story goes on in it, and it is judged by its own guarantees.

use std::collections::BTreeMap;

use kvs_draw::command::Command;
use kvs_draw::player::Player;
use kvs_draw::stage::{Point, Segment, Stage, to_bare_svg};
use kvs_lesson::work::Report;
use kvs_process::store::{ClusterConfig, Guarantee};
use kvs_process::time::{Span, Time};
use kvs_sim::Input;
use kvs_sim::check::Judge;
use kvs_sim::search::{Search, Verdict};
use kvs_web::model::embed::Start;
use kvs_web::model::guide::{GuideStep, GuidedPlayer};
use kvs_web::model::route::Route;
use kvs_web::model::work::Checked;
use kvs_web::model::zoo::guarantees::{lacking, search_against};
use kvs_web::model::zoo::numbers::Numbers;
use kvs_web::model::zoo::parts::{Slot, StoreType};
use kvs_web::model::zoo::{PRESETS, agreement};

const SLOTS: [Slot; 5] = [Slot::Values, Slot::Shards, Slot::Storage, Slot::Router, Slot::Replicas];
/// The buttons of the cart's story.
const ALICE_READS: usize = 1;
const BOB_READS: usize = 3;

/// The page, as a reader uses it.
struct Page(GuidedPlayer);

impl Page {
    fn open(fragment: &str) -> Self {
        let Ok(Route::Run(start)) = Route::parse(fragment, crate::library()) else { panic!("{fragment} is no run") };
        Self::visit(&start)
    }

    fn visit(start: &Start) -> Self {
        let mut run = GuidedPlayer::new(Player::new(start.recording.clone()), crate::library().catalog());
        run.stops = true;
        let _changes = run.visit(start).unwrap();
        Self(run)
    }

    fn apply(&mut self, command: Command) {
        let _changes = self.0.apply(command).unwrap();
        self.0.player.finish_seek();
    }

    fn choose(&mut self, part: &str) {
        let store = offered(self.0.player.config(), part).unwrap();
        self.apply(Command::Compose(Box::new(store)));
    }

    /// Applies an input, and lets five seconds pass, unless the run pauses.
    fn act(&mut self, input: Input) {
        self.apply(Command::Input(input));
        let _changes = self.0.player.pass_while(Span::from_secs(5), || true);
    }

    /// Presses a button, and returns the reply.
    fn press(&mut self, index: usize) -> String {
        let button = &self.0.direction().buttons[index];
        self.act(button.input(&self.0.player));
        let ended = &self.0.player.last_operation_of(button.client).unwrap().ended;
        ended.as_ref().map_or_else(|| "waits".into(), |ended| ended.outcome.to_string())
    }

    fn numbers(&self) -> Numbers {
        Numbers::of(&self.0.player).unwrap()
    }

    fn holds(&self, guarantee: Guarantee) -> Option<bool> {
        let player = &self.0.player;
        Checked::at_once(player, &mut Judge::new(player.config())).unwrap().of(guarantee).unwrap().holds
    }
}

fn offered(config: &ClusterConfig, part: &str) -> Result<ClusterConfig, String> {
    let own = StoreType::of(config, crate::library().catalog()).unwrap();
    SLOTS.into_iter().flat_map(|slot| own.choices(slot)).find(|choice| choice.name == part).unwrap().store
}

/// Returns a store of each type that the menus lead to, by name. Other sizes don't count as other types.
fn all_types() -> BTreeMap<String, ClusterConfig> {
    let mut found = BTreeMap::new();
    let mut open = vec![crate::library().catalog().default_store().config()];
    while let Some(store) = open.pop() {
        let own = StoreType::of(&store, crate::library().catalog()).unwrap();
        for slot in SLOTS {
            for choice in own.choices(slot) {
                let other = match choice.store {
                    Ok(other) => other,
                    Err(why) => {
                        assert!(!why.contains("This page lacks"), "Rust can compose {store:?} with {}", choice.name);
                        continue;
                    }
                };
                let its = StoreType::of(&other, crate::library().catalog()).unwrap();
                assert_eq!(its.name(slot), choice.name);
                let name = SLOTS.map(|slot| its.name(slot))[..4].join(", ");
                if its.parts.shards.is_none_or(|shards| shards == 2) && !found.contains_key(&name) {
                    found.insert(name, other.clone());
                    open.push(other);
                }
            }
        }
    }
    found
}

#[test]
fn each_type_takes_over_the_story_answers_its_buttons_and_has_a_link() {
    let all = all_types();
    assert!(all.len() > 50 && all.contains_key("Causal, 2 shards, Gossip, Proxy"), "{:?}", all.keys());
    for (name, store) in all {
        let mut page = Page::open("zoo");
        page.apply(Command::Compose(Box::new(store)));
        assert_eq!(page.numbers().requests, 2, "{name}");
        assert!(page.0.player.world().cuts().next().is_some(), "{name}: the wall is gone");
        page.act(Input::HealAll);
        let before = page.numbers().answered;
        let replies = [0, 1, 2, 3].map(|button| page.press(button));
        assert_eq!(page.numbers().answered, before + 4, "{name}: {replies:?}");
        assert!(["milk", "eggs", "6"].iter().any(|cart| replies[BOB_READS].contains(cart)), "{name}: {replies:?}");
        assert_eq!(page.0.player.anomaly(), None, "{name}");

        let linked = Page::open(&page.0.link());
        assert!(linked.0.player.recording() == page.0.player.recording(), "{name}: {}", page.0.link());
        assert_eq!(linked.0.direction(), page.0.direction(), "{name}");
    }
}

#[test]
#[ignore = "slow: the second tier runs it"]
fn each_type_keeps_its_own_guarantees_in_a_short_search() {
    for (name, store) in all_types() {
        let search = Search { runs: 4, shrinks: false, ..Search::new(store, None.into(), &[]) };
        match search.run(&mut |_| true) {
            Verdict::Passed(_) => {}
            Verdict::Failed { counterexample, .. } => panic!("{name}: {}", counterexample.describe()),
            Verdict::Invalid(why) => panic!("{name}: {why}"),
        }
    }
}

#[test]
fn the_presets_have_the_types_of_the_original_zoo() {
    let types = PRESETS.map(|(name, _)| {
        let page = Page::open(name);
        SLOTS
            .map(|slot| StoreType::of(page.0.player.config(), crate::library().catalog()).unwrap().name(slot))
            .join(", ")
    });
    let expected = [
        "KeyValue, no shards, Local, Sticky, 1",
        "Siblings, no shards, Gossip, Sticky, 3",
        "KeyValue, 3 shards, Local, Proxy, 1",
        "Siblings, 2 shards, Gossip, Sticky, 3",
        "KeyValue, no shards, MultiPaxos, Sticky, 3",
    ];
    assert_eq!(types, expected);
}

#[test]
fn a_part_that_does_not_fit_says_why() {
    for (store, part, words) in [
        ("replicated", "KeyValue", "values that merge"),
        ("raft", "Siblings", "Needs Gossip"),
        ("replicated", "Leader", "Gossip has no leader"),
        ("local", "RoundRobin", "Needs replicas"),
        ("replicated", "Proxy", "Needs shards"),
        ("sharded-raft", "Proxy", "Local or Gossip"),
        ("sharded-replicated", "UpDownCounter", "needs all data on every server"),
    ] {
        let why = offered(&crate::library().catalog().get(store).config(), part).unwrap_err();
        assert!(why.contains(words), "{store} with {part}: {why}");
    }
}

#[test]
fn healing_merges_the_cart_as_its_values_say() {
    for (parts, merged) in [
        (&[][..], "`cart` is eggs and milk. They keep concurrent writes as **siblings**."),
        (&["LastWriteWins"], "`cart` is eggs."),
        (&["SetUnion<Value>"], "`set` is eggs and milk."),
        (&["UpDownCounter"], "`counter` is 3."),
        (&["UpDownCounter", "Local", "Gossip", "5", "3 shards", "LastWriteWins"], "`cart` is eggs."),
    ] {
        let mut page = Page::open("zoo");
        parts.iter().for_each(|part| page.choose(part));
        assert!(agreement(&page.0.player).unwrap().starts_with("The replicas differ"), "{parts:?}");
        page.act(Input::HealAll);
        page.press(BOB_READS);
        assert_eq!(agreement(&page.0.player).unwrap(), format!("The replicas agree that {merged}"));
        assert_eq!((page.0.player.anomaly(), page.numbers().stale_reads), (None, 0), "{parts:?}");
    }
}

#[test]
fn the_grey_numbers_are_those_of_the_same_clicks_in_the_store_before() {
    let (mut gossip, mut raft) = (Page::open("zoo"), Page::open("zoo"));
    raft.choose("Raft");
    assert_eq!([gossip.press(ALICE_READS), raft.press(ALICE_READS)], ["milk", "milk"]);
    assert_eq!(raft.0.before.as_mut().unwrap().numbers(&raft.0.player), Some(gossip.numbers()));
    for (page, answered, stale_reads) in [(&gossip, 3, 1), (&raft, 2, 0)] {
        assert_eq!(page.numbers(), Numbers { requests: 3, answered, reads: 1, stale_reads, ..page.numbers() });
        assert_eq!(page.holds(Guarantee::Linearizability), Some(stale_reads == 0));
    }
    assert!((40..=120).contains(&gossip.numbers().write_ms.unwrap()), "two messages of 20 to 60 ms each");
}

#[test]
fn only_a_broken_guarantee_of_the_store_is_red_and_pauses_the_run() {
    let stale = "cut R1 | R2 R3\nC1: put x=1 expect ok\nC2: get x";
    let roaming = "cut R1 | R2 R3\nC1: put x=1 expect ok\nC1: get x -> R2";
    for (store, story, is_wrong) in [
        ("replicated", stale, false),
        ("replicated", roaming, false),
        ("local", "C1: put x=1 expect ok\ncrash S1", false),
        ("replicated values=causal wait-for-causes=off", roaming, true),
    ] {
        let start = Start::parse([("schedule", &*format!("zoo {store}\n{story}"))], crate::library()).unwrap();
        let mut page = Page::visit(&Start { autoplay: true, at: Time::ZERO, scene: None, ..start });
        let player = &mut page.0.player;
        let has_paused = player.pass_while(Span::from_secs(5), || true).broken;
        assert_eq!((has_paused, player.anomaly().is_some()), (is_wrong, is_wrong), "{store}: {story}");
        let _changes = page.0.step(GuideStep::Why).unwrap();
        assert!(page.0.explained.is_some(), "{store}: {story}");
    }
}

#[test]
fn show_me_plays_a_run_without_each_guarantee_that_gossip_lacks_and_returns() {
    let mut page = Page::open("zoo");
    let own = page.0.player.recording().clone();
    let lacks = lacking(&own.config);
    assert_eq!(lacks, [Guarantee::Linearizability, Guarantee::CausalConsistency, Guarantee::Durability]);
    for guarantee in lacks {
        let mut last = None;
        search_against(guarantee, &own.config).execute(crate::library(), &mut |report| last = Some(report));
        let Some(Report::Found(found)) = last else { panic!("{guarantee:?}: {last:?}") };
        let _changes = page.0.step(GuideStep::Show(found)).unwrap();
        assert_ne!(page.holds(guarantee), Some(false));
        while page.0.player.is_playing() {
            let _changes = page.0.advance(250.0, || true).unwrap();
        }
        assert_eq!((page.holds(guarantee), page.0.player.anomaly()), (Some(false), None), "{guarantee:?}");
        let crashes = page.0.player.recording().inputs().iter().any(|(_, input)| matches!(input, Input::Crash(_)));
        assert_eq!(crashes, guarantee == Guarantee::Durability);
        assert!(page.0.caption().unwrap().contains(guarantee.title()));
    }
    page.apply(Command::RestoreReplaced);
    assert!(*page.0.player.recording() == own && page.0.before.is_none());
}

#[test]
fn one_stroke_cuts_off_a_site_of_all_shards() {
    for parts in [&[][..], &["4 shards", "Raft"], &["MultiPaxos"], &["Chain"], &["5"]] {
        let mut page = Page::open("sharded-replicated");
        parts.iter().for_each(|part| page.choose(part));
        let (player, direction) = (&page.0.player, page.0.direction());
        let wall = player.recording().inputs().iter().map(|(_, input)| input).find(|it| matches!(it, Input::Cut(_)));
        for (width, height) in [(940.0, 440.0), (370.0, 420.0)] {
            let stage = Stage::new(player, &direction, width, height);
            let upwards = |x| Segment { from: Point { x, y: height }, to: Point { x, y: 0.0 } };
            let mut strokes = (50..100).map(|percent| upwards(width * f64::from(percent) / 100.0));
            assert!(strokes.any(|stroke| stage.partition_by(stroke).last() == wall), "{parts:?} at {width}");
        }
    }
}

#[test]
fn rumors_go_cold_and_values_stay() {
    let mut page = Page::open("zoo");
    let shown = |page: &Page| {
        let picture = to_bare_svg(&page.0.player, &page.0.direction(), 940.0, 440.0);
        (picture.contains("hot rumor"), picture.contains("token solid"))
    };
    assert_eq!(shown(&page), (true, true));
    page.act(Input::HealAll);
    page.apply(Command::Seek(page.0.player.now() + Span::from_secs(60)));
    assert_eq!(shown(&page), (false, true));
}
