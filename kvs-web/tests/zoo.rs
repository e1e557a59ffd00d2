//! The zoo's page: each type that it offers works, the story goes on in it, and it is judged by its own guarantees.

use std::collections::BTreeMap;
use std::fmt::Write;
use std::sync::LazyLock;

use kvs_draw::command::Command;
use kvs_draw::figure::{self, FigureOptions};
use kvs_draw::keyspace::Keyspace;
use kvs_draw::player::Player;
use kvs_draw::stage::{Gestures, Intent, Point, Stage, StagePart, to_bare_svg};
use kvs_lesson::library::Library;
use kvs_lesson::work::JobReport;
use kvs_process::store::{ClusterConfig, Guarantee};
use kvs_process::time::{Span, Time};
use kvs_sim::Input;
use kvs_sim::check::Judge;
use kvs_sim::search::{Search, SearchVerdict, Shrinking};
use kvs_web::model::guide::{GuideEvent, GuidedPlayer};
use kvs_web::model::route::PageRoute;
use kvs_web::model::start::Start;
use kvs_web::model::work::CheckResults;
use kvs_web::model::zoo::cost::{RequestCost, RequestKind};
use kvs_web::model::zoo::examples::written_example;
use kvs_web::model::zoo::guarantees::{lacking, search_against};
use kvs_web::model::zoo::parts::{StoreType, TypeSlot};
use kvs_web::model::zoo::stats::RequestStats;
use kvs_web::model::zoo::{PRESETS, agreement};

use crate::picture::drag;

const SLOTS: [TypeSlot; 5] = [
    TypeSlot::Values,
    TypeSlot::Shards,
    TypeSlot::Storage,
    TypeSlot::Router,
    TypeSlot::Replicas,
];
/// The stores of the seeds.
const SEEDS: [&str; 9] = [
    "local",
    "replicated",
    "sharded",
    "sharded-replicated",
    "linearizable",
    "smr",
    "versioned",
    "primary-backup",
    "sharded-causal",
];
/// The buttons of the cart's story.
const ALICE_PUTS: usize = 0;
const ALICE_READS: usize = 1;
const BOB_READS: usize = 3;

/// Returns the stores with the names that the page has.
pub(crate) fn library() -> &'static Library {
    static LIBRARY: LazyLock<Library> = LazyLock::new(|| crate::library().with_plain_names());
    &LIBRARY
}

/// The page, as a reader uses it.
pub(crate) struct Page(pub(crate) GuidedPlayer);

impl Page {
    pub(crate) fn open(fragment: &str) -> Self {
        let Ok(PageRoute::Run(start)) = PageRoute::parse(fragment, library()) else {
            panic!("{fragment} is no run")
        };
        Self::visit(&start)
    }

    fn visit(start: &Start) -> Self {
        let mut run = GuidedPlayer::new(Player::new(start.recording.clone()), library().catalog());
        run.stops_at_anomalies = true;
        let _changes = run.open(start).unwrap();
        Self(run)
    }

    pub(crate) fn apply(&mut self, command: Command) {
        let _changes = self.0.apply(command).unwrap();
        self.0.player.finish_seek();
    }

    fn choose(&mut self, part: &str) {
        let store = offered(self.0.player.config(), part).unwrap();
        self.apply(Command::Reconfigure(Box::new(store)));
    }

    /// Applies an input, and lets five seconds pass, unless the run pauses.
    fn act(&mut self, input: Input) {
        self.apply(Command::input(input));
        let _changes = self.0.player.advance_by(Span::from_secs(5), || true);
    }

    /// Presses a button, and returns the reply.
    fn press(&mut self, index: usize) -> String {
        let button = &self.0.stage_options().buttons[index];
        self.act(button.input(&self.0.player));
        let ended = &self.0.player.last_operation_of(button.client).unwrap().ended;
        ended
            .as_ref()
            .map_or_else(|| "waits".into(), |ended| ended.outcome.to_string())
    }

    /// Presses a button, and watches its request as a reader does. Returns each line that is shown above the stage.
    fn follow(&mut self, index: usize) -> Vec<String> {
        let input = self.0.stage_options().buttons[index].input(&self.0.player);
        self.apply(Command::input(input));
        let mut lines = vec![self.0.headline()];
        while self.0.player.followed().unwrap().step().is_some() {
            assert!(self.0.player.is_playing(), "{lines:?}");
            let _changes = self.0.advance(100.0, || true).unwrap();
            lines.push(self.0.headline());
        }
        // A step's line grows when its message arrives. Keep the last version of each.
        lines.reverse();
        lines.dedup_by(|earlier, later| earlier.split('.').next() == later.split('.').next());
        lines.reverse();
        lines
    }

    fn numbers(&self) -> RequestStats {
        RequestStats::from_player(&self.0.player).unwrap()
    }

    fn holds(&self, guarantee: Guarantee) -> Option<bool> {
        let player = &self.0.player;
        CheckResults::check_if_short(player, &mut Judge::new(player.config()))
            .unwrap()
            .get(guarantee)
            .unwrap()
            .holds
    }
}

fn offered(config: &ClusterConfig, part: &str) -> Result<ClusterConfig, String> {
    let own = StoreType::from_config(config, library().catalog()).unwrap();
    SLOTS
        .into_iter()
        .flat_map(|slot| own.choices(slot))
        .find(|choice| choice.name == part)
        .unwrap()
        .store
        .map_err(|why| why.to_string())
}

/// Returns a store of each type that the menus lead to, by name. Other sizes don't count as other types.
fn all_types() -> BTreeMap<String, ClusterConfig> {
    let mut found = BTreeMap::new();
    let mut open = vec![library().catalog().default_store().config()];
    while let Some(store) = open.pop() {
        let own = StoreType::from_config(&store, library().catalog()).unwrap();
        for slot in SLOTS {
            for choice in own.choices(slot) {
                let other = match choice.store {
                    Ok(other) => other,
                    Err(why) => {
                        assert!(
                            !why.to_string().contains("This playground doesn't include"),
                            "Rust can compose {store:?} with {}",
                            choice.name
                        );
                        continue;
                    }
                };
                let its = StoreType::from_config(&other, library().catalog()).unwrap();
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
    assert!(
        all.len() > 50 && all.contains_key("Causal, 2 shards, Gossip, Proxy"),
        "{:?}",
        all.keys()
    );
    for (name, store) in all {
        let mut page = Page::open("zoo");
        page.apply(Command::Reconfigure(Box::new(store)));
        assert_eq!(page.numbers().requests, 2, "{name}");
        assert!(
            page.0.player.world().cuts().next().is_some(),
            "{name}: the wall is gone"
        );
        page.act(Input::HealAll);
        let before = page.numbers().answered;
        let replies = [0, 1, 2, 3].map(|button| page.press(button));
        assert_eq!(page.numbers().answered, before + 4, "{name}: {replies:?}");
        assert!(
            ["tea", "rice", "6"]
                .iter()
                .any(|cart| replies[BOB_READS].contains(cart)),
            "{name}: {replies:?}"
        );
        assert_eq!(page.0.player.anomaly(), None, "{name}");

        let linked = Page::open(&page.0.link());
        assert!(
            linked.0.player.recording() == page.0.player.recording(),
            "{name}: {}",
            page.0.link()
        );
        assert_eq!(linked.0.stage_options(), page.0.stage_options(), "{name}");
    }
}

#[test]
#[ignore = "slow: the second tier runs it"]
fn each_type_keeps_its_own_guarantees_in_a_short_search() {
    for (name, store) in all_types() {
        let search = Search {
            runs: 4,
            shrinking: Shrinking::Off,
            ..Search::new(store, None.into(), &[])
        };
        match search.run(&mut |_| true) {
            SearchVerdict::Passed(_) => {}
            SearchVerdict::Failed { run, .. } => panic!("{name}: {}", run.counterexample.describe()),
            SearchVerdict::Invalid(why) => panic!("{name}: {why}"),
        }
    }
}

#[test]
fn the_presets_have_the_types_of_the_original_zoo() {
    let types = PRESETS.map(|name| {
        let page = Page::open(name);

        SLOTS
            .map(|slot| {
                StoreType::from_config(page.0.player.config(), library().catalog())
                    .unwrap()
                    .name(slot)
            })
            .join(", ")
    });
    let expected = [
        "KeyValue, no shards, Local, Sticky, 1",
        "Siblings, no shards, Gossip, Sticky, 3",
        "KeyValue, 3 shards, Local, Proxy, 1",
        "Causal, 3 shards, Gossip, Sticky, 3",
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
        let why = offered(&library().catalog().get(store).config(), part).unwrap_err();
        assert!(why.contains(words), "{store} with {part}: {why}");
    }
}

#[test]
fn healing_merges_the_cart_as_its_values_say() {
    for (parts, merged) in [
        (
            &[][..],
            "`cart` is `eggs` and `milk`. They keep concurrent writes as **siblings**.",
        ),
        (&["LastWriteWins"], "`cart` is `eggs`."),
        (&["SetUnion<Value>"], "`set` is `eggs` and `milk`."),
        (&["UpDownCounter"], "`counter` is `3`."),
        (
            &["UpDownCounter", "Local", "Gossip", "5", "3 shards", "LastWriteWins"],
            "`cart` is `eggs`.",
        ),
    ] {
        let mut page = Page::open("zoo");
        parts.iter().for_each(|part| page.choose(part));
        assert!(
            agreement(&page.0.player).unwrap().starts_with("The replicas differ"),
            "{parts:?}"
        );
        page.act(Input::HealAll);
        page.press(BOB_READS);
        assert_eq!(
            agreement(&page.0.player).unwrap(),
            format!("The replicas agree that {merged}")
        );
        assert_eq!(
            (page.0.player.anomaly(), page.numbers().stale_reads),
            (None, 0),
            "{parts:?}"
        );
    }
}

#[test]
fn the_gray_numbers_are_those_of_the_same_clicks_in_the_store_before() {
    let (mut gossip, mut raft) = (Page::open("zoo"), Page::open("zoo"));
    raft.choose("Raft");
    assert_eq!([gossip.press(ALICE_READS), raft.press(ALICE_READS)], ["milk", "milk"]);
    assert_eq!(
        raft.0.previous_store.as_mut().unwrap().stats(&raft.0.player),
        Some(gossip.numbers())
    );
    for (page, answered, stale_reads) in [(&gossip, 3, 1), (&raft, 2, 0)] {
        assert_eq!(
            page.numbers(),
            RequestStats {
                requests: 3,
                answered,
                reads: 1,
                stale_reads,
                ..page.numbers()
            }
        );
        assert_eq!(page.holds(Guarantee::Linearizability), Some(stale_reads == 0));
    }
    assert!(
        (40..=120).contains(&gossip.numbers().write_ms.unwrap()),
        "two messages of 20 to 60 ms each"
    );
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
        let start = Start::parse([("schedule", &*format!("zoo {store}\n{story}"))], library()).unwrap();
        let mut page = Page::visit(&Start {
            autoplay: true,
            at: Time::ZERO,
            scene: None,
            ..start
        });
        let player = &mut page.0.player;
        let has_paused = player.advance_by(Span::from_secs(5), || true).violation;
        assert_eq!(
            (has_paused, player.anomaly().is_some()),
            (is_wrong, is_wrong),
            "{store}: {story}"
        );
        let _changes = page.0.handle_event(GuideEvent::ReturnToAnomaly).unwrap();
        assert!(page.0.explanation.is_some(), "{store}: {story}");
    }
}

#[test]
fn show_me_plays_a_run_without_each_guarantee_that_gossip_lacks_and_returns() {
    let mut page = Page::open("zoo");
    let own = page.0.player.recording().clone();
    let lacks = lacking(&own.config);
    assert_eq!(
        lacks,
        [
            Guarantee::Linearizability,
            Guarantee::CausalConsistency,
            Guarantee::Durability
        ]
    );
    for guarantee in lacks {
        let mut last = None;
        search_against(guarantee, &own.config).execute(library(), &mut |report| last = Some(report));
        let Some(JobReport::Found(found)) = last else {
            panic!("{guarantee:?}: {last:?}")
        };
        let _changes = page.0.handle_event(GuideEvent::ShowExample(found)).unwrap();
        assert!(page.0.player.config().servers > 1, "{guarantee:?}");
        assert_ne!(page.holds(guarantee), Some(false));
        while page.0.player.is_playing() {
            let _changes = page.0.advance(250.0, || true).unwrap();
        }
        assert_eq!(
            (page.holds(guarantee), page.0.player.anomaly()),
            (Some(false), None),
            "{guarantee:?}"
        );
        let crashes = page
            .0
            .player
            .recording()
            .inputs()
            .iter()
            .any(|(_, input)| matches!(input, Input::Crash(_)));
        assert_eq!(crashes, guarantee == Guarantee::Durability);
        assert!(page.0.caption().unwrap().contains(guarantee.title()));
    }
    page.apply(Command::RestoreReplaced);
    assert!(*page.0.player.recording() == own && page.0.previous_store.is_none());
}

#[test]
fn each_lack_of_a_preset_has_a_written_run_in_the_same_store() {
    let mut missing = Vec::new();
    for store in SEEDS {
        let mut page = Page::open(store);
        let config = page.0.player.config().clone();
        for guarantee in lacking(&config) {
            let Some(found) = written_example(guarantee, &config, library()) else {
                missing.push((store, guarantee));
                continue;
            };
            let speaks_of_replicas = found.steps.iter().any(|step| step.text.contains("replica"));
            assert_eq!(speaks_of_replicas, config.sites() > 1, "{store}: {guarantee:?}");
            let _changes = page.0.handle_event(GuideEvent::ShowExample(found)).unwrap();
            while page.0.player.is_playing() {
                let _changes = page.0.advance(250.0, || true).unwrap();
            }
            assert_eq!(page.holds(guarantee), Some(false), "{store}: {guarantee:?}");
            assert_eq!(*page.0.player.config(), config);
        }
    }
    assert_eq!(missing, []);
}

#[test]
fn a_store_that_keeps_a_guarantee_has_no_written_run_against_it() {
    let raft = library().catalog().get("raft").config();
    for guarantee in [
        Guarantee::Linearizability,
        Guarantee::CausalConsistency,
        Guarantee::Durability,
    ] {
        assert_eq!(written_example(guarantee, &raft, library()), None);
    }
}

#[test]
fn a_put_in_each_store_of_the_seeds_is_told_step_by_step() {
    let mut told = String::new();
    for store in SEEDS {
        let mut page = Page::open(store);
        page.act(Input::HealAll);
        let lines = page.follow(ALICE_PUTS);
        assert_eq!(
            lines.len(),
            page.0.player.followed().unwrap().path.steps.len() + 1,
            "{store}: {lines:?}"
        );
        let reason = &page.0.player.followed().unwrap().path.reason;
        writeln!(told, "{store}\n  {}\n  {reason}", lines.join("\n  ")).unwrap();
    }
    insta::assert_snapshot!(told);
}

#[test]
fn a_put_is_followed_through_a_file_of_an_author() {
    let read = |_: &str| Ok(include_str!("../../tests/mdbook/src/own/chain.rs").to_owned());
    let start = Start::with_files(&[("store", "chain.rs")], &read, &library().with_plain_names()).unwrap();
    let mut page = Page::visit(&start);
    page.follow(ALICE_PUTS);
    let path = page.0.player.followed().unwrap().path;
    let receivers: Vec<&str> = path
        .steps
        .iter()
        .map(|step| page.0.player.names().name(step.to))
        .collect();
    // The tail has sent her last reply, so Alice asks it first, and is redirected to the head.
    assert_eq!(receivers, ["Tokyo", "Alice", "Berlin", "Tokyo", "Alice"]);
}

#[test]
fn next_and_back_go_one_hop_and_pause_at_its_end() {
    let mut page = Page::open("linearizable");
    let mut go = |command| {
        page.apply(command);
        while page.0.player.is_playing() {
            let _changes = page.0.advance(100.0, || true).unwrap();
        }
        let followed = page.0.player.followed().unwrap();
        assert_eq!(page.0.player.now(), followed.step().unwrap().end);
        followed.step_index
    };
    let commands = [
        Command::StepForward,
        Command::StepForward,
        Command::StepBack,
        Command::StepBack,
        Command::StepBack,
    ];
    assert_eq!(commands.map(&mut go), [1, 2, 1, 0, 0]);
}

#[test]
fn a_crash_on_the_way_changes_the_rest_of_the_path() {
    let mut page = Page::open("primary-backup");
    let before = page.0.player.followed().unwrap().path.clone();
    // The zoo would follow the crash from here on. Scenes and the Workshop stay with the request, as the player does.
    let crash = Command::input(Input::Crash(before.steps[0].to));
    let _changes = page.0.player.apply(crash).unwrap();
    let after = page.0.player.followed().unwrap().path;
    assert!(after.steps[0].loss.is_some() && after.steps.iter().any(|step| step.has_timer));
    assert!(after.latency() > before.latency());
}

#[test]
fn a_swap_says_what_has_come_out_differently() {
    let mut page = Page::open("zoo");
    page.act(Input::HealAll);
    page.choose("LastWriteWins");
    let lost = "**Alice's confirmed milk lost to Bob's eggs.** With `Siblings`, it was kept.";
    assert_eq!(
        page.0.headline(),
        format!("{lost} Without faults, a put still waits for 2 messages.")
    );

    let mut page = Page::open("zoo");
    page.choose("LastWriteWins");
    assert!(
        !page.0.headline().contains("lost"),
        "the wall still keeps the milk alive"
    );
    page.act(Input::HealAll);
    assert_eq!(page.0.headline(), lost);

    let mut page = Page::open("zoo");
    page.choose("Raft");
    let headline = page.0.headline();
    assert!(
        headline.starts_with("Bob's `put cart=eggs` now gets no reply. With `Gossip`, it got"),
        "{headline}"
    );

    // Only in Paxos does Bob's put go through after the wall is gone. It replaces the milk, as it should.
    page.act(Input::HealAll);
    page.choose("MultiPaxos");
    assert!(!page.0.headline().contains("lost"), "{}", page.0.headline());
}

#[test]
fn the_price_of_coordination_is_that_of_the_textbooks() {
    let costs = RequestCost::measure_well_known(RequestKind::Put, library().catalog());
    let of = |title| {
        costs
            .iter()
            .find(|(each, _)| *each == title)
            .map(|(_, cost)| (cost.messages, cost.spreads_later))
    };
    assert_eq!(of("Local"), Some((2, false)));
    assert_eq!(of("Replicated"), Some((2, true)));
    assert_eq!(of("Sharded"), Some((4, false)));
    assert_eq!(of("Primary-backup"), Some((4, false)));
    assert_eq!(of("Linearizable"), Some((7, false)));
}

#[test]
fn a_new_shard_takes_some_keys_and_later_ones_have_not_moved() {
    let mut page = Page::open("sharded");
    let join = page
        .0
        .player
        .sim()
        .membership_change(&[page.0.player.names().node("Oslo").unwrap()], true)
        .unwrap();
    page.act(join);
    let told = "The store began with 3 shards, and now has 4. That moves **2 of 5 keys**: `name` and `pin`. \
         The others stay put.";
    assert_eq!(page.0.headline(), told);
    let oslo = page.0.player.world().node(page.0.player.names().node("Oslo").unwrap());
    assert_eq!(oslo.as_server().unwrap().lines(), ["name = Ada", "pin = 1234"]);
    page.act(Input::Fill(20));
    assert_eq!(Keyspace::new(&page.0.player).unwrap().describe_moves(), None);
}

#[test]
fn paxos_in_three_shards_has_nine_servers() {
    let mut page = Page::open("zoo");
    page.choose("3 shards");
    page.choose("MultiPaxos");
    assert_eq!(page.0.player.config().servers, 9);
}

#[test]
fn a_run_without_messages_rests() {
    let mut page = Page::open("local");
    assert!(page.0.idle_ms().is_some_and(|ms| ms > 1_000.0));
    page.apply(Command::input(
        page.0.stage_options().buttons[ALICE_PUTS].input(&page.0.player),
    ));
    assert_eq!(page.0.idle_ms(), None);
}

#[test]
fn one_stroke_cuts_off_a_site_of_all_shards() {
    for parts in [&[][..], &["4 shards", "Raft"], &["MultiPaxos"], &["Chain"], &["5"]] {
        let mut page = Page::open("sharded-replicated");
        parts.iter().for_each(|part| page.choose(part));
        let (player, direction) = (&page.0.player, page.0.stage_options());
        let wall = player
            .recording()
            .inputs()
            .iter()
            .map(|(_, input)| input)
            .find(|it| matches!(it, Input::Cut(_)));
        for (width, height) in [(940.0, 440.0), (370.0, 420.0)] {
            let stage = Stage::new(player, &direction, width, height);
            let upwards = |x| {
                drag(
                    &mut Gestures::default(),
                    &stage,
                    StagePart::Ground,
                    &[height, 0.0].map(|y| Point { x, y }),
                )
            };
            let mut strokes = (50..100).map(|percent| upwards(width * f64::from(percent) / 100.0));
            assert!(
                strokes.any(|intent| matches!(intent, Some(Intent::Apply(inputs)) if inputs.last() == wall)),
                "{parts:?} at {width}"
            );
        }
    }
}

#[test]
fn rumors_go_cold_and_values_stay() {
    let mut page = Page::open("zoo");
    let shown = |page: &Page| {
        let picture = to_bare_svg(&page.0.player, &page.0.stage_options(), 940.0, 440.0);
        (picture.contains("hot rumor"), picture.contains("token solid"))
    };
    assert_eq!(shown(&page), (true, true));
    page.act(Input::HealAll);
    page.apply(Command::Seek(page.0.player.now() + Span::from_secs(60)));
    assert_eq!(shown(&page), (false, true));
}

#[test]
fn no_value_reaches_a_replica_without_words_on_its_message() {
    let mut page = Page::open("zoo");
    page.apply(Command::input(Input::HealAll));
    let values = |page: &Page| -> Vec<Vec<String>> {
        let world = page.0.player.world();
        world
            .node_ids()
            .filter_map(|node| Some(world.node(node).as_server()?.lines()))
            .collect()
    };
    let mut arrivals = 0;
    for _ in 0..200 {
        let next = page.0.player.next_instant().unwrap();
        page.apply(Command::Seek(Time::from_us(next.as_us() - 1)));
        let picture = to_bare_svg(&page.0.player, &page.0.stage_options(), 940.0, 440.0);
        let before = values(&page);
        page.apply(Command::Seek(next));
        if values(&page) != before {
            assert!(
                picture.contains(">Rumor: ")
                    || picture.contains(">MissingData: ")
                    || picture.contains(">DigestReply: "),
                "at {next}"
            );
            arrivals += 1;
        }
    }
    assert_eq!(arrivals, 3, "each replica gets the value that it lacks");
}

#[test]
fn the_figure_says_who_has_sent_a_write_and_who_holds_it_back() {
    let page = Page::open("sharded-causal");
    let figure = figure::draw(page.0.shown_figure(), &page.0.player, &FigureOptions::new(600.0, 400.0)).into_svg();
    assert!(
        figure.contains(">from BerlinB<") && figure.contains(">holds it back<"),
        "{figure}"
    );
    assert!(
        !figure.contains("from BerlinA") && !figure.contains("from LimaA"),
        "{figure}"
    );
}
