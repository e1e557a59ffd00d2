//! On paper, the stage of a small cluster has no flaw, and all of the author's words.

use kvs_draw::stage::story::{Snapshot, Story, lay_out};
use kvs_lesson::scene::{CueEffect, Moments, Scene, ScenePart, Still, StillKind};
use kvs_player::Player;
use kvs_process::time::Span;

use super::{is_whole_book, parse_scene, scenes, words_in};
use crate::sweep::sweep;

const WIDTHS: [f64; 5] = [320.0, 360.0, 480.0, 720.0, 1_000.0];

/// Returns the snapshots in the middle and at the end of each passage, or `None` if the stage is drawn another way.
fn snapshots_of(scene: &Scene, part: &ScenePart) -> Option<Vec<Snapshot>> {
    let story = Story::new(&part.last().recording, part.passages[0].to);
    let mut snapshots = Vec::new();
    for passage in &part.passages[1..] {
        let middle = passage.from + Span::from_us(passage.to.since(passage.from).as_us() / 2);
        for at in [middle, passage.to] {
            let mut player = Player::at(passage.recording.clone(), at);
            player.finish_seek();
            let options = scene.stage_options(&player, &mut passage.cues.iter().filter(|cue| cue.at <= at));
            snapshots.push(Snapshot::take(&player, &options, &story)?);
        }
    }
    Some(snapshots)
}

#[test]
fn no_stop_of_a_scene_has_a_flaw_at_any_width() {
    let mut covered = 0;

    sweep(scenes(), |_, text| {
        let scene = parse_scene(&text);
        if scene.header.lattice.is_some() {
            return;
        }
        for snapshots in scene.parts.iter().filter_map(|part| snapshots_of(&scene, part)) {
            for width in WIDTHS {
                let Some(sheets) = lay_out(&snapshots, width) else { continue };
                covered += 1;
                for (stop, sheet) in sheets.iter().enumerate() {
                    assert_eq!(sheet.flaws(), [], "stop {stop} at {width} px");
                }
            }
        }
    });

    assert!(!is_whole_book() || covered > 400, "only {covered} strips are laid out as sheets");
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
