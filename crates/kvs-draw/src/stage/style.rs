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
    /// The scope of the styles that figures share with the stage.
    Pieces,
    Ground,
    Quorums,
    Walls,
    Links,
    Trails,
    Legs,
    Labels,
    Nodes,
    Actions,
    Messages,
    Preview,

    // Things.
    Action,
    Alarm,
    Band,
    Bubble,
    Cell,
    Clock,
    Crown,
    Handle,
    Heal,
    Icon,
    Leg,
    Legend,
    Link,
    Menu,
    Message,
    Node,
    Offer,
    Person,
    Pill,
    Power,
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
    Head,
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
    Bad,
    Bright,
    Client,
    Cut,
    Dot,
    Down,
    Empty,
    End,
    Final,
    Good,
    Held,
    Hollow,
    Leads,
    Lit,
    Locked,
    Lost,
    Marked,
    Missing,
    Outside,
    Parked,
    Past,
    Paused,
    Picked,
    Plain,
    Playing,
    Porous,
    Regular,
    Routine,
    Solid,
    Spotlit,
    Start,
    Under,
    Up,
    Waits,
    Walled,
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
        with_class(self, class.into())
    }

    fn hue(self, hue: Hue) -> Self {
        with_class(self, &format!("f-{hue}"))
    }
}

fn with_class(mut element: Element, class: &str) -> Element {
    let Some((_, classes)) = element.attributes.iter_mut().find(|(name, _)| name == "class") else {
        return element.with("class", class);
    };
    classes.push(' ');
    classes.push_str(class);
    element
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
            let class: String = rest.chars().take_while(char::is_ascii_lowercase).collect();
            assert!(
                class.is_empty() || known.contains(&class.as_str()),
                "nothing has the class `{class}`"
            );
        }
    }
}
