//! Each template that the Workshop offers as a starting point can be opened.

use kvs_lesson::workbench::{Bench, TaskReply};
use kvs_lesson::workshop::Template;

use super::{PICTURE_SIZE, ask_worker, template, templates};

#[test]
fn each_template_has_its_own_address() {
    for offered in templates() {
        let address = offered.address();

        assert_eq!(template(&address), offered.file, "{address}");
    }
}

#[test]
fn each_template_that_opens_with_a_figure_draws_it() {
    let mut figures = 0;
    for Template { file, .. } in templates() {
        let Some(draw) = Bench::from_file(&file.text).draw_task(PICTURE_SIZE) else { continue };
        figures += 1;

        let reply = ask_worker(draw);

        assert!(matches!(reply, TaskReply::Viewed(_, Ok(_))), "{}: {reply:?}", file.name());
    }
    assert!(figures > 0, "no template opens with a figure");
}
