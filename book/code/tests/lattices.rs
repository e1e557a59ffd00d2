//! The scenes of lattices. Their verdicts are compared with those of compiled code: brute force, and the real gossip.

use kvs_book::lattices::{LISTINGS, amount, cart, checkout, likes, register, removal, score};
use kvs_interpreter::{Lattice, LatticeOp};
use kvs_lesson::scene::Scene;
use kvs_lesson::workbench::lattice::{LatticeVerdict, LatticeView};
use kvs_lesson::workbench::{Workbench, WorkerTask};
use kvs_sim::schedule::{LatticeCheck, Schedule};
use kvs_zoo::backend::Gossip;
use kvs_zoo::lattice::{DomPair, ReplicaId, SetUnion};
use kvs_zoo::prelude::*;

use crate::effort::effort;
use crate::scenes::{check_all, scenes_with, text_of};

/// A workbench, and what the page and its workers do for it.
struct Page {
    scene: Scene,
    bench: Workbench,
}

impl Page {
    fn open(name: &str) -> Self {
        let scene = Scene::new(
            &Schedule::parse(&text_of(name.trim_end_matches(".kvs")), crate::library().catalog()).unwrap(),
            crate::library(),
        )
        .unwrap();
        Self { bench: Workbench::new(&scene).unwrap(), scene }
    }

    fn write(&mut self, code: &str) -> &mut Self {
        self.bench.edit(self.bench.exercise().with_code(&code.lines().map(String::from).collect::<Vec<_>>()));
        self
    }

    fn execute(&mut self, task: WorkerTask) {
        task.execute(crate::library(), &mut |reply| self.bench.receive(reply)).unwrap();
    }

    fn judge(&mut self) -> LatticeVerdict {
        let code = self.bench.begin_test();
        self.execute(WorkerTask::Judge(code));
        let test = self.bench.test().unwrap();
        test.lattice_verdict.clone().unwrap_or_else(|| panic!("{:?}: {}", test.verdict, self.bench.draft().code))
    }

    /// Returns the name of the first check that fails.
    fn failed(&mut self) -> Option<&str> {
        let passed = self.judge().passed;
        self.scene.header.lattice.as_ref().unwrap().checks.get(passed).map(LatticeCheck::name)
    }

    fn view(&mut self) -> LatticeView {
        self.execute(self.bench.draw_task((640, 380)).unwrap());
        assert_eq!(self.bench.error(), None);
        self.bench.session().unwrap().view().unwrap().clone()
    }

    /// Presses buttons, each given by its replica and its label.
    fn press(&mut self, buttons: &[(usize, &str)]) -> LatticeView {
        for &(replica, label) in buttons {
            let next =
                self.view().replicas[replica].buttons.iter().find(|button| button.label == label).unwrap().action;
            self.bench.session_mut().unwrap().make_move(next.unwrap());
        }
        self.view()
    }
}

#[test]
#[ignore = "slow: the second tier runs it"]
fn each_failure_shows_in_the_replicas_and_the_books_answer_survives_the_run_that_refutes_its_start() {
    check_all(&scenes_with("break"), &|name, _| {
        let mut page = Page::open(name);
        let exercise = page.bench.exercise();
        let answer = exercise.with_solution();
        let wrong = exercise
            .hole
            .suggestions
            .iter()
            .filter(|suggestion| !suggestion.answer.is_right)
            .map(|suggestion| exercise.with_suggestion(suggestion));
        for draft in wrong.chain([exercise.start.clone()]).collect::<Vec<_>>() {
            page.bench.edit(draft);
            assert!(page.failed().is_some() && page.view().violation.is_some(), "{name}");
        }
        page.bench.edit(answer);
        page.view().violation.map_or(Ok(()), Err)
    });
}

/// Makes a list of functions, each as text and compiled.
macro_rules! twice {
    ($Function:ty, $parameters:tt: $($body:expr;)*) => {
        [$((stringify!($body), twice!($parameters => $body) as $Function)),*]
    };
    (($($name:ident),*) => $body:expr) => { |$($name),*| { let _ = ($($name,)*); $body } };
}

#[test]
#[ignore = "slow: the second tier runs it"]
fn a_merge_fails_the_first_law_that_brute_force_refutes() {
    let mut page = Page::open("merge/average");
    for (text, f) in twice! { fn(u32, u32) -> u32, (mine, theirs):
        mine;
        mine ^ theirs;
        mine | theirs;
        mine & theirs;
        mine.max(theirs) + 1;
        mine.max(theirs).min(20);
        (mine + theirs).div_ceil(2);
        (mine + theirs + mine.abs_diff(theirs)) / 2;
        mine + theirs.saturating_sub(mine);
        if theirs > mine + 1 { theirs } else { mine };
        if mine == theirs { mine } else { 0 };
        if mine == theirs { mine } else { mine.max(theirs) + 1 };
        if mine.abs_diff(theirs) > 8 { mine.min(theirs) } else { mine.max(theirs) };
        if (mine % 2, mine) > (theirs % 2, theirs) { mine } else { theirs };
    } {
        let any = |is_wrong: &dyn Fn(u32, u32, u32) -> bool| {
            (1..30).any(|a| (1..30).any(|b| (1..30).any(|c| is_wrong(a, b, c))))
        };
        let broken = [
            ("commutative", any(&|a, b, _| f(a, b) != f(b, a))),
            ("idempotent", any(&|a, _, _| f(a, a) != a)),
            ("associative", any(&|a, b, c| f(f(a, b), c) != f(a, f(b, c)))),
            ("keeps_the_milk", any(&|a, b, _| f(a, b) != a.max(b))),
        ];
        let expected = broken.into_iter().find_map(|(name, is_broken)| is_broken.then_some(name));
        assert_eq!(page.write(text).failed(), expected, "{text}");
        assert_eq!(page.view().violation.is_some(), expected.is_some(), "{text}");
    }
}

#[test]
fn a_question_is_green_where_it_is_true_and_passes_if_that_region_is_closed_upwards() {
    let mut page = Page::open("calm/gift");
    let carts = |size: u32| (0..size).flat_map(move |milk| (0..size).map(move |eggs| (milk, eggs)));
    for (text, f) in twice! { fn(u32, u32) -> bool, (milk, eggs):
        true;
        false;
        milk + eggs >= 100;
        milk > eggs / 12;
        milk > 0 && milk != 9;
        (2..=24).contains(&eggs);
        milk == 3;
        milk + eggs == 0;
        milk + eggs == 5;
        milk * eggs >= 4;
        milk > 0 && milk >= eggs;
        milk + eggs >= 3 && (milk, eggs) != (3, 2);
    } {
        let green = |size| carts(size).filter(|&(milk, eggs)| f(milk, eggs)).count();
        page.write(&format!("let Cart {{ milk, eggs }} = *cart; {text}"));
        page.bench.session_mut().unwrap().replace(Vec::new());
        assert_eq!(page.view().svg.matches("f-area f-good").count(), green(4), "{text}");
        let is_closed = carts(100).all(|(milk, eggs)| !f(milk, eggs) || (f(milk + 1, eggs) && f(milk, eggs + 1)));
        let expected = if is_closed { (green(100) % 10_000 == 0).then_some("nontrivial") } else { Some("monotonic") };
        assert_eq!(page.failed(), expected, "{text}");
    }
}

#[test]
fn a_mistake_that_no_short_run_has_is_shown_as_a_run_of_the_real_gossip() {
    let mut page = Page::open("merge/counter");
    let right = page.bench.exercise().with_solution().code;
    page.write(&right.replace("count[me] += 1", "count[me] = (count[me] + 1).min(15)"));
    assert_eq!(page.failed(), Some("counts_each"));
    let replay = page.bench.test().unwrap().traced_run().unwrap();
    assert!(replay.headline.contains("shows 15 likes, but has heard of 16"), "{}", replay.headline);
    assert!(matches!(page.bench.draw_task((640, 380)), Some(WorkerTask::Draw { .. })));
}

#[test]
fn a_scene_that_allows_any_commutative_merge_forgives_only_the_overflow_of_a_result() {
    let mut page = Page::open("merge/swap");
    assert_eq!(page.write("mine * theirs").failed(), None);
    assert_eq!(page.write("mine - theirs").failed(), Some("commutative"));
}

#[test]
fn the_search_misses_the_question_that_the_chapter_says() {
    let question = "cart.milk > 0 && cart.milk < 1_000_000";
    assert!(include_str!("../../src/calm.md").replace('\n', " ").contains(question));
    assert_eq!(Page::open("calm/gift").write(question).failed(), None);
}

#[test]
fn a_broken_law_has_the_smallest_values_and_its_run_has_them_too() {
    for (scene, words, moves, states) in [
        ("merge/swap", "merge(1, 2) = 2, but merge(2, 1) = 1", 3, "Berlin has 2 bottles. Tokyo has 1 bottle."),
        ("merge/add_up", "merge(1, 1) = 2", 3, "Berlin has 1 bottle. Tokyo has 2 bottles."),
        (
            "merge/average",
            "merge(merge(1, 1), 3) = 2, but merge(1, merge(1, 3)) = 1",
            4,
            "Berlin has 1 bottle. Tokyo has 2 bottles.",
        ),
    ] {
        let mut page = Page::open(scene);
        let (found, svg) = (page.judge().counterexample.unwrap(), page.view().svg);
        assert!(found.headline.contains(words) && found.moves.len() == moves && svg.contains(states), "{found:?}");
    }
}

#[test]
fn the_figure_has_a_line_for_each_step_of_the_readers_order() {
    let mut page = Page::open("merge/climb");
    let lines = |page: &mut Page| page.view().svg.matches("f-faint").count();
    assert_eq!(lines(&mut page), 12, "a grid of 3 by 3");
    page.write("if (theirs.milk, theirs.eggs) > (mine.milk, mine.eggs) { theirs } else { mine }");
    assert_eq!(lines(&mut page), 4, "a chain of 5");
}

#[test]
fn the_run_of_the_chapter_parts_the_interpreted_dom_pair_as_it_does_the_compiled_one() {
    let write = |node, count, text: &'static str| {
        let mut clock = VectorClock::default();
        clock.raise(ReplicaId { node: NodeId(node), ..ReplicaId::default() }, count);
        DomPair { clock, value: SetUnion([text].into()) }
    };
    let (mut berlin, mut tokyo, lima) = (write(0, 2, "eggs"), write(1, 1, "milk"), write(1, 1, "milk"));
    assert!(tokyo.merge(&write(0, 1, "tea")) && tokyo.merge(&berlin) && berlin.merge(&lima));
    let [berlin, tokyo] = [berlin, tokyo].map(|pair| pair.value.0.into_iter().collect::<Vec<_>>().join(" and "));

    let mut page = Page::open("calm/dom_pair");
    page.press(&[(0, "put tea"), (1, "put milk"), (1, "→ Lima"), (0, "→ Tokyo"), (0, "put eggs"), (0, "→ Tokyo")]);
    let view = page.press(&[(2, "→ Berlin")]);
    assert!(view.is_won && view.svg.contains(&format!("Berlin has {berlin}. Tokyo has {tokyo}.")));
    assert!(page.press(&[(0, "⇄ Tokyo")]).svg.contains("Berlin has eggs and milk and tea."), "the tea is back");
    assert_eq!(page.failed(), Some("associative"));
}

/// Makes the same updates and merges with a compiled value and with its text, and searches it on the real gossip.
fn check_file<V: Crdt>(file: &str, updates: &[(String, V::Update)], label: fn(&V) -> String) {
    let listing = *LISTINGS.iter().find(|listing| listing.path.ends_with(file)).unwrap();
    let text = Lattice::new(listing, listing.text, &[], Vec::new()).unwrap();
    let mut replicas = [(); 3].map(|()| (V::default(), text.bottom().unwrap()));
    let (context, seen, clocks, wall_clock) = Default::default();
    for step in 0..200_usize {
        let [replica, other, update] = [7, 11, 13].map(|prime| step * step % prime);
        let (replica, update, (theirs, their_state)) =
            (replica % 3, update % updates.len(), replicas[other % 3].clone());
        let (value, state) = &mut replicas[replica];
        let operation = if replica == other % 3 {
            let id = ReplicaId { node: NodeId(replica.try_into().unwrap()), ..ReplicaId::default() };
            let (context, seen) = (&context, &seen);
            let at = Replica { id, wall_clock, context, request: None, seen, retained_by: None, clocks };
            value.update(&updates[update].1, at);
            LatticeOp::Update { state: &*state, update, replica: id }
        } else {
            value.merge(&theirs);
            LatticeOp::Merge(&*state, &their_state)
        };
        *state = text.apply(operation).unwrap().0;
        assert_eq!(text.label(state).unwrap(), label(value), "{file}, step {step}");
    }
    let store = KVSServer::<V, _, _>::new(Gossip::default(), Sticky);
    hunt(&store).runs(effort(5, 200)).check(Guarantee::Convergence).unwrap();
}

#[test]
fn each_file_means_the_same_as_text_and_converges_on_the_real_gossip() {
    check_file("amount.rs", &amount::Amount::updates(), amount::Amount::label);
    check_file("cart.rs", &cart::Cart::updates(), cart::Cart::label);
    check_file("checkout.rs", &checkout::Order::updates(), checkout::Order::label);
    check_file("likes.rs", &likes::Likes::updates(), likes::Likes::label);
    check_file("register.rs", &register::Stored::updates(), register::Stored::label);
    check_file("removal.rs", &removal::Milk::updates(), removal::Milk::label);
    check_file("score.rs", &score::Score::updates(), score::Score::label);
}

#[test]
fn an_error_a_panic_and_a_hostile_text_are_shown_at_the_readers_line() {
    let counter = "const ZERO: Count = Vec::new(); fn total(_: &Count) -> u32 { 1 } type Count = Vec<u8>; \
                   fn merge(a: &Count, _: &Count) -> Count { a.clone() } \
                   fn like(count: &mut Count, _: usize) { *count = vec![0; 30_000]; }";
    for (scene, code, words) in [
        ("merge/average", "mine.larger(theirs)", "no method named `larger`"),
        ("merge/average", "mine - theirs", "overflows"),
        ("merge/average", "(mine as f64 / 2.0) as u32", "doesn't cover floating-point"),
        ("merge/average", "loop {}", "doesn't end"),
        ("merge/average", "merge(theirs, mine)", "recursion"),
        ("calm/gift", "cart.milk / cart.eggs > 1", "divides by zero"),
        ("merge/counter", counter, "such a large value"),
        ("merge/removal", "type Line = u32;", "`change`"),
    ] {
        let mut page = Page::open(scene);
        let task = WorkerTask::Judge(page.write(code).bench.begin_test());
        page.execute(task);
        let error = page.bench.error().expect(code);
        assert!(error.line == page.bench.draft().hole().start && error.message.contains(words), "{error}");
    }
}

#[test]
fn a_mistake_in_a_scene_is_named() {
    for (old, new, words) in [
        ("search 3", "search 30", "from 0 to 9"),
        ("check commutative", "replica\ncheck commutative", "a server and a client"),
        ("break convergent", "break commutative", "`convergent`, `monotonic` or a method"),
        ("amount.rs", "other.rs", "is missing"),
        ("\"I want 3\"", "\"3 cows\"", "no update `3 cows`"),
        ("check commutative", "", "a `check`"),
    ] {
        let schedule = Schedule::parse(&text_of("merge/swap").replace(old, new), crate::library().catalog())
            .map_err(|error| error.to_string());
        let bench = schedule.and_then(|schedule| {
            Workbench::new(&Scene::new(&schedule, crate::library()).unwrap()).map_err(|error| error.to_string())
        });
        let problem = bench
            .and_then(|mut bench| {
                WorkerTask::Judge(bench.begin_test())
                    .execute(crate::library(), &mut drop)
                    .map_err(|error| error.to_string())
            })
            .expect_err(new);
        assert!(problem.contains(words), "{problem}");
    }
}
