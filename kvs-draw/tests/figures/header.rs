//! The lines of a schedule that set up its figure: `names`, `figure` and `hide`.

use crate::support::parse_schedule;

#[test]
fn given_names_and_the_figure_survive_printing() {
    let schedule = parse_schedule("zoo raft\nnames C1=Alice S2=Lima\nfigure time\nAlice: put x=1\ncrash S2").unwrap();
    let printed = schedule.to_string();
    assert!(printed.contains("names C1=Alice S2=Lima\nfigure time\n"), "{printed}");
    assert!(printed.contains("crash Lima"), "{printed}");
}

#[test]
fn invalid_names_figures_and_hidden_parts_are_rejected() {
    for wrong in [
        "names C1=S2",
        "names C9=Alice",
        "names C1=Bob C2=bob",
        "names",
        "figure pie",
        "hide Nothing",
    ] {
        assert!(parse_schedule(wrong).is_err(), "{wrong}");
    }
}
