//! The styles of the stage's elements. `styles/stage.css` says what each looks like.

use strum::IntoStaticStr;

use crate::colors::Hue;
use crate::markup::Element;

/// A CSS class of the stage.
#[derive(Clone, Copy, Debug, PartialEq, Eq, IntoStaticStr)]
#[cfg_attr(test, derive(strum::VariantArray))]
#[strum(serialize_all = "kebab-case")]
pub(super) enum Class {
    // The picture, and its layers from the bottom up.
    Cluster,
    Ground,
    Quorums,
    Walls,
    Links,
    Traces,
    Trails,
    Pills,
    Legs,
    Handles,
    Nodes,
    Labels,
    Actions,
    Messages,
    Preview,

    // Things.
    Action,
    Alarm,
    Cell,
    Clock,
    Crown,
    Handle,
    Heal,
    Leg,
    Link,
    Menu,
    Message,
    Node,
    Offer,
    Person,
    Pill,
    Power,
    Corner,
    Queued,
    Remark,
    Rumor,
    Server,
    Specks,
    Timeout,
    Timer,
    Token,
    Trail,
    Tunnel,
    Vote,
    Wall,

    // Parts of things.
    Bar,
    Body,
    Cross,
    Paper,
    Tint,
    Disc,
    Glow,
    Index,
    Missed,
    Name,
    Note,
    Outline,
    Pointer,
    Rays,
    Reach,
    Shape,
    Sign,
    Way,
    Wire,

    // Kinds and states.
    Active,
    Bare,
    Bright,
    Client,
    Crowded,
    Cut,
    Dot,
    Down,
    Empty,
    End,
    Final,
    Held,
    Hollow,
    Leads,
    Lit,
    Locked,
    Lost,
    Marked,
    Missing,
    OneWay,
    Outside,
    Parked,
    Past,
    Paused,
    Picked,
    Playing,
    Porous,
    Regular,
    Routine,
    Solid,
    Spotlit,
    Start,
    Tall,
    Under,
    Up,
    Waits,
    Wrong,
}

/// Adds styles to an element.
pub(super) trait Styled: Sized {
    fn class(self, class: Class) -> Self;

    /// Sets the color with which the element and its children paint.
    fn hue(self, hue: Hue) -> Self;

    fn class_if(self, condition: bool, class: Class) -> Self {
        if condition { self.class(class) } else { self }
    }
}

impl Styled for Element {
    fn class(self, class: Class) -> Self {
        self.with_class(class.into())
    }

    fn hue(self, hue: Hue) -> Self {
        self.with_class(&format!("f-{hue}"))
    }
}

#[cfg(test)]
mod tests {
    use strum::VariantArray;

    use super::*;

    #[test]
    fn the_style_sheet_has_no_class_that_the_stage_lacks() {
        let known: Vec<&str> = Class::VARIANTS.iter().map(Into::into).collect();
        let selectors = include_str!("../../styles/stage.css")
            .lines()
            .filter(|line| line.trim_start().starts_with('.'));

        for rest in selectors.flat_map(|selector| selector.split('.').skip(1)) {
            let is_part = |letter: &char| letter.is_ascii_lowercase() || *letter == '-';
            let class: String = rest.chars().take_while(is_part).collect();
            assert!(
                class.is_empty() || class == "pieces" || class.starts_with("s-") || known.contains(&class.as_str()),
                "nothing has the class `{class}`"
            );
        }
    }
}
