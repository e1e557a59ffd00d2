//! Parses the header lines that describe a scene: what it shows, and what the reader can do in it.
//!
//! [`Cursor::scene_header_line`] picks a grammar rule by the line's keyword, and stores the result in the
//! [`SceneHeader`]. The rules for controls, listings and lattices have modules of their own.

use alloc::string::String;
use alloc::vec::Vec;

use kvs_process::store::{Figure, Guarantee};

use super::cursor::{Cursor, Parsed};
use crate::AutoDelivery;
use crate::schedule::vocabulary::list_message_kinds;
use crate::schedule::{
    AllowedMove, AuthorsWords, CardChoices, CodeChoice, FigurePlace, OrderTask, ParseProblem, SceneHeader, TimerButton,
};

/// The keywords of all lines that must come before the first statement.
pub(super) const HEADER_KEYWORDS: [&str; 32] = [
    "version",
    "zoo",
    "seed",
    "names",
    "title",
    "rule",
    "figure",
    "code",
    "hide",
    "show",
    "speed",
    "button",
    "setting",
    "dial",
    "listing",
    "hole",
    "fold",
    "suggestion",
    "attack",
    "carry",
    "order",
    "card",
    "arrange",
    "words",
    "allow",
    "auto",
    "lattice",
    "replica",
    "check",
    "break",
    "finish",
    "servers",
];

impl Cursor<'_> {
    /// Parses a line that starts with `keyword` into `header`. The caller handles `version`, `zoo`, `seed` and
    /// `names`, which aren't about the scene.
    pub(super) fn scene_header_line(&mut self, keyword: &str, header: &mut SceneHeader) -> Parsed<()> {
        if is_duplicate(keyword, header) {
            return self.fail(ParseProblem::Duplicate(keyword.into()));
        }
        if matches!(keyword, "setting" | "dial") && header.controls.len() == SceneHeader::CONTROLS_MAX {
            return self.fail(ParseProblem::TooManyControls);
        }
        self.advance();

        match keyword {
            "title" => header.title = Some(self.prose("the title")?),
            "rule" => header.rule = Some(self.prose("the rule")?),
            "figure" => {
                header.figure = Some(self.figure()?);
                header.figure_place = self.figure_place()?;
            }
            "code" => header.code = Some(self.code_choice()?),
            "hide" => header.hidden = self.one_or_more(Self::hidden_name)?,
            "show" => self.show_line(header)?,
            "speed" => header.speed = Some(self.speed()?),
            "card" => header.cards.fields = self.card_fields()?,
            "arrange" => header.cards.order = self.distinct(Self::server_name)?,
            "words" => self.words_line(&mut header.words)?,

            "listing" => header.listing = Some(self.listing()?),
            "hole" => self.hole_line(header)?,
            "fold" => self.fold_line(header)?,
            "suggestion" => self.suggestion_line(header)?,
            "attack" => self.attack_line(header)?,
            "servers" => self.servers_line(header)?,
            "carry" => self.carry_line(header)?,

            "lattice" => self.lattice_line(header)?,
            "replica" => self.replica_line(header)?,
            "check" => self.check_line(header)?,
            "break" => self.break_line(header)?,

            "order" => header.orders.push(self.order()?),
            "allow" => self.allow_line(header)?,
            "auto" => header.network.automatic.push(self.auto_delivery()?),
            "finish" => header.finish = Some(self.finishing_request()?),

            "button" => header.buttons.push(self.button()?),
            "setting" => header.controls.push(self.setting_control()?),
            "dial" => header.controls.push(self.slider()?),
            _ => {}
        }
        self.expect_end()
    }

    fn figure(&mut self) -> Parsed<Figure> {
        let expected = format!("a figure ({})", Figure::ALL.map(Figure::name).join(", "));
        self.parse_word(&expected, Figure::named)
    }

    fn code_choice(&mut self) -> Parsed<CodeChoice> {
        let Some(word) = self.peek_word() else {
            return Ok(CodeChoice::CurrentStep);
        };
        let Some(kind) = self.message_kind(word) else {
            return self.expected(format!("a kind of message ({})", list_message_kinds(self.config())));
        };
        self.advance();
        Ok(CodeChoice::Handler(kind.as_ref().into()))
    }

    fn figure_place(&mut self) -> Parsed<FigurePlace> {
        if self.is_at_end() {
            return Ok(FigurePlace::Automatic);
        }
        self.parse_word("`first`, `second`, `alone` or the end of the line", |word| {
            let named = FigurePlace::KEYWORDS.into_iter().find(|(keyword, _)| *keyword == word);
            named.map(|(_, place)| place)
        })
    }

    fn server_name(&mut self) -> Parsed<String> {
        let server = self.server()?;
        Ok(self.names.name(server).into())
    }

    /// Parses one item of a `hide` line: a node, a kind of message, or `no-op`.
    fn hidden_name(&mut self) -> Parsed<String> {
        match self.peek_word() {
            Some(word) if self.can_hide(word) => {
                self.advance();
                Ok(word.into())
            }
            _ => self.expected("a node or a kind of message"),
        }
    }

    fn can_hide(&self, word: &str) -> bool {
        let is_message_kind = self.message_kind(word).as_deref() == Some(word);
        is_message_kind || word == SceneHeader::NO_OP || self.names.node(word).is_some()
    }

    /// Parses the rest of a line such as `show quorums clocks` or `show keys cart pin`.
    fn show_line(&mut self, header: &mut SceneHeader) -> Parsed<()> {
        loop {
            if self.take_word("keys") {
                header.cards.keys.extend(self.distinct(Self::key)?);
                return Ok(());
            }
            match self.peek_word() {
                Some("quorums") => header.shows_quorums = true,
                Some("clocks") => header.shows_clocks = true,
                Some("people") => header.shows_people = true,
                Some("path") => header.shows_path = true,
                _ => return self.expected("`quorums`, `clocks`, `people`, `path` or `keys`"),
            }
            self.advance();
            if self.is_at_end() {
                return Ok(());
            }
        }
    }

    /// Parses the rest of a line such as `words Alice "wants the seat"` or `words put seat=booked "book the seat"`.
    fn words_line(&mut self, words: &mut AuthorsWords) -> Parsed<()> {
        if self.peek_node().is_some() {
            let client = self.client()?;
            let name = self.names.name(client);
            if words.wish_of(name).is_some() {
                return self.fail(ParseProblem::Duplicate(format!("words {name}")));
            }
            words
                .wishes
                .push((name.into(), self.prose("what her card says before she acts")?));
            return Ok(());
        }

        let op = self.single_request("a client, or a request such as `put seat=booked`")?;
        if words.of_request(&op).is_some() {
            return self.fail(ParseProblem::Duplicate(format!("words {op}")));
        }
        words.requests.push((op, self.prose("the words for this request")?));
        Ok(())
    }

    fn speed(&mut self) -> Parsed<&'static str> {
        let expected = format!("a speed ({})", SceneHeader::SPEEDS.join(", "));
        self.parse_word(&expected, |word| {
            SceneHeader::SPEEDS.into_iter().find(|speed| *speed == word)
        })
    }

    /// Parses the rest of a line such as `card term voted-for log`.
    fn card_fields(&mut self) -> Parsed<Vec<String>> {
        let known = CardChoices::known_fields(self.config());
        let expected = format!("a field of this store ({})", known.join(", "));
        self.one_or_more(|cursor| cursor.parse_word(&expected, |word| known.iter().find(|name| *name == word).cloned()))
    }

    /// Parses the rest of a line such as `order linearizable "Find an order.": "Why."`.
    fn order(&mut self) -> Parsed<OrderTask> {
        let guarantee = self.parse_word("linearizable, sequentially-consistent or causal-memory", |word| {
            Guarantee::named(word).filter(|guarantee| OrderTask::GUARANTEES.contains(guarantee))
        })?;
        let text = self.prose("an instruction")?;
        self.expect_sign(":")?;
        let done = self.prose("an explanation")?;
        Ok(OrderTask { guarantee, text, done })
    }

    /// Parses the move after `allow`, such as `fire Election "time out" Berlin`, `reboot Lima` or `deliver Response`.
    fn allow_line(&mut self, header: &mut SceneHeader) -> Parsed<()> {
        if self.take_word("deliver") {
            header.network.manual.push(self.pattern()?);
            return Ok(());
        }

        let timer = if self.take_word("fire") {
            let name = self.timer()?;
            let label = self.prose("the label of its button")?;
            Some(TimerButton { name, label })
        } else if self.take_word("reboot") {
            None
        } else {
            return self.expected("`fire`, `reboot` or `deliver`");
        };

        let mut nodes = Vec::new();
        while !self.is_at_end() {
            // Clients have timers, too, but only servers can reboot.
            let node = if timer.is_some() { self.node()? } else { self.server()? };
            nodes.push(node);
        }
        header.allowed_moves.push(AllowedMove { timer, nodes });
        Ok(())
    }

    /// Parses the rest of a line such as `auto Stored` or `auto Mismatch: fire Heartbeat`.
    fn auto_delivery(&mut self) -> Parsed<AutoDelivery> {
        let pattern = self.pattern()?;
        if !self.take_sign(":") {
            return Ok(AutoDelivery { pattern, timer: None });
        }
        self.expect_word("fire")?;
        Ok(AutoDelivery {
            pattern,
            timer: Some(self.timer()?),
        })
    }
}

/// Whether `keyword` starts a line that may appear only once, and `header` already has such a line.
fn is_duplicate(keyword: &str, header: &SceneHeader) -> bool {
    match keyword {
        "title" => header.title.is_some(),
        "rule" => header.rule.is_some(),
        "figure" => header.figure.is_some(),
        "code" => header.code.is_some(),
        "hide" => !header.hidden.is_empty(),
        "speed" => header.speed.is_some(),
        "listing" => header.listing.is_some(),
        "hole" => header.hole().is_some(),
        "servers" => header.hole().is_some_and(|hole| !hole.cluster_sizes.is_empty()),
        "carry" => header.chapter_role.is_some(),
        "lattice" => header.lattice.is_some(),
        "break" => header.lattice.as_ref().is_some_and(|scene| scene.goal.is_some()),
        "finish" => header.finish.is_some(),
        "card" => !header.cards.fields.is_empty(),
        "arrange" => !header.cards.order.is_empty(),
        _ => false,
    }
}
