//! The stage of each scene has no flaw, and all of the author's words. Nothing on it moves.

use kvs_draw::Selection;
use kvs_draw::stage::{Places, Stage};
use kvs_lesson::author::SimulatedReader;
use kvs_lesson::playthrough::{PassageState, SceneAction};
use kvs_lesson::scene::{CueEffect, Moments, Still, StillKind};
use kvs_sim::Input;

use super::{parse_scene, scenes, words_in};
use crate::sweep::sweep;

const WIDTHS: [f64; 5] = [320.0, 360.0, 480.0, 720.0, 1_000.0];
/// While a passage plays, the reader looks this often, and this many times. Then she skips to its end.
const LOOK_MS: u32 = 700;
const LOOKS_MAX: usize = 8;
const STOPS_MAX: usize = 40;

/// Plays a scene with the author's solutions, and calls `look` at each stop and at some moments between them.
fn watch(text: &str, look: &mut dyn FnMut(&SimulatedReader)) {
    let scene = parse_scene(text);
    if scene.header.lattice.is_some() || scene.header.hides_stage() || scene.puzzle.is_some() {
        return;
    }
    let mut reader = SimulatedReader::new(scene.into()).unwrap();
    for _ in 0..STOPS_MAX {
        for _ in 0..LOOKS_MAX {
            look(&reader);
            if reader.playthrough().state() != PassageState::Playing {
                break;
            }
            reader.wait(LOOK_MS).unwrap();
        }
        let action = match reader.playthrough().state() {
            PassageState::End if !reader.playthrough().has_next() => return,
            PassageState::Asking => SceneAction::Answer(0),
            PassageState::ReadersTurn if reader.playthrough().success().is_none() => {
                try_crashes(&mut reader, look);
                SceneAction::ShowMe
            }
            _ => SceneAction::Next,
        };
        reader.perform(action).unwrap();
    }
}

/// Makes the crashes and restarts of the author's solution one by one, as a reader does, and calls `look` after each.
fn try_crashes(reader: &mut SimulatedReader, look: &mut dyn FnMut(&SimulatedReader)) {
    let moves = reader.playthrough().stage_options(&reader.player).authors_moves;
    for input in moves.into_iter().filter(|input| matches!(input, Input::Crash(_) | Input::Restart(_))) {
        reader.act(input).unwrap();
        look(reader);
    }
}

#[test]
fn no_stop_of_a_scene_has_a_flaw_or_moves_a_card_at_any_width() {
    sweep(scenes(), |_, text| {
        let mut stages: [(Places, Option<_>); 5] = Default::default();

        watch(&text, &mut |reader| {
            let player = &reader.player;
            let options = reader.playthrough().stage_options(player);
            for (width, (places, first)) in WIDTHS.into_iter().zip(&mut stages) {
                let stage = Stage::within(places, player, &options, width, 0.0);
                let case = format!("{} at {width} px", player.now());
                let mut sheet = stage.sheet();
                sheet.required.extend(options.notes.iter().map(|(_, note)| note.clone()));
                sheet.required.extend(options.buttons.iter().filter_map(|button| button.label.clone()));
                assert_eq!(sheet.flaws(), [], "{case}");

                // A second run may have other servers.
                let places: Vec<_> = player.world().node_ids().map(|id| stage.place_of(Selection::Node(id))).collect();
                first.take_if(|(_, known): &mut (f64, Vec<_>)| known.len() != places.len());
                let (height, known) = first.get_or_insert_with(|| (stage.height(), places.clone()));
                assert!(*known == places, "{case}: a card has moved, from {height} to {} px", stage.height());
            }
        });
    });
}

#[test]
fn a_bank_keeps_its_accounts_its_amounts_and_its_notes_on_a_phone() {
    let scene = parse_scene(
        r#"zoo replicated replicas=2 values=lww
        names C1=Priyanka C2=Maximilian R1=usEast1 R2=euCentral1
        button "deposit €250" Priyanka: put savings-4711="€1,250.00" -> usEast1
        Priyanka: put checking-4711="€1,000.00" -> usEast1  expect ok
        settle
        say "The regions are cut apart."
        cut usEast1 | euCentral1
        Priyanka: put savings-4711="€1,250.00" -> usEast1  expect ok
        Maximilian: get savings-4711 -> euCentral1  expect none
        note euCentral1 "hat die Einzahlung nie gesehen""#,
    );
    let part = &scene.parts[0];
    let still = Still { width: 360.0, ..Still::new(&[StillKind::Stage]) };

    let shown: String = words_in(&still.draw_scene(&scene, part, Moments::End)).split_whitespace().collect();

    let [cue] = &part.last().cues[..] else { panic!("not exactly one note") };
    let CueEffect::Note(_, note) = &cue.effect else { panic!("the cue is no note") };
    for words in ["checking-4711 = €1,000.00", "savings-4711 = €1,250.00", "deposit €250", note] {
        assert!(shown.contains(&words.replace(' ', "")), "`{words}` isn't in: {shown}");
    }
    assert!(!shown.contains('"'), "{shown}");
}
