//! The lines of a schedule that set up its figure: `names`, `figure` and `hide`.

use crate::support::parse_schedule;

#[test]
fn given_names_and_the_figure_survive_printing() {
    let text = "
        zoo raft
        names C1=Alice S2=Lima
        figure time
        Alice: put x=1
        crash S2
    ";

    let printed = parse_schedule(text).unwrap().to_string();

    assert!(printed.contains("names C1=Alice S2=Lima\nfigure time\n"), "{printed}");
    assert!(printed.contains("crash Lima"), "{printed}");
}

#[test]
fn invalid_names_figures_and_hidden_parts_are_rejected() {
    for (line, expected) in [
        ("names C1=S2", "an ID such as C1 or VS, not `S2`"),
        ("names C9=Alice", "expected a node"),
        ("names C1=Bob C2=bob", "a different name for each node"),
        ("names", "expected a node"),
        ("figure pie", "expected a figure"),
        ("hide Nothing", "expected a node or a kind of message"),
    ] {
        let error = parse_schedule(line).map(drop).expect_err(line);

        assert!(error.to_string().contains(expected), "{line}: {error}");
    }
}
