//! The formatting macros, with `Display` and `Debug`.
//!
//! Each block is both compiled and interpreted. It must have the same value both ways, or panic both ways.

use std::collections::{HashMap, HashSet};
use std::fmt::{self, Debug, Display, Write};

use crate::tests::same_as_rustc;

same_as_rustc! { arguments_are_found_by_position_or_name:
    {
        let a = 1;
        let mut n = 0;
        format!("{1} {0} {1} {a} {b} {}", { n += 1; n }, 'x', b = { n += 1; n })
    }
}

same_as_rustc! { values_are_padded_to_a_width:
    { format!("[{:4}|{:<4}|{:^4}|{:*>4}|{:04}|{:03}|{:1}]", 12, 12, 1, "a", -5, 7u8, 123) }
    { format!("[{:4}|{:3}|{:6}|{:>3}]", "é", 'c', true, &&String::from("a")) }
}

same_as_rustc! { numbers_are_printed_in_other_bases:
    { format!("{:x} {:X} {:08b} {:02x} {:x}", 255, 171, 5u8, 0, -1i8) }
}

same_as_rustc! { write_appends_to_a_string:
    {
        let mut s = String::new();
        write!(s, "{}", 1).unwrap();
        writeln!(&mut s, "{:?}", 'a').unwrap();
        writeln!(s).unwrap();
        s
    }
}

same_as_rustc! { mutable_references_print_their_targets:
    {
        let mut n = 1;
        let r = &mut n;
        println!("{:>5.2}", "a");
        format!("{r} {}", &mut true)
    }
}

same_as_rustc! { handwritten_display_is_called:
    {
        enum Role {
            Leader(u8),
            Follower,
        }
        impl Display for Role {
            fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
                match self {
                    Role::Leader(term) => {
                        f.write_str("L")?;
                        fmt::Display::fmt(term, f)
                    }
                    _ => f.pad("F"),
                }
            }
        }
        (Role::Follower.to_string(), format!("{}", &&Role::Leader(3)), Box::new(Role::Follower).to_string())
    }
}

same_as_rustc! { handwritten_debug_can_use_the_builders:
    {
        struct Id(u8, Vec<u8>);
        impl Debug for Id {
            fn fmt(&self, f: &mut fmt::Formatter) -> fmt::Result {
                match self.0 {
                    0 => {
                        let is_pretty = f.alternate();
                        write!(f, "#{is_pretty}")
                    }
                    1 => f.debug_tuple("T").field(&self.0).field(&self.1).finish(),
                    2 => f.debug_struct("S").field("a", &self.0).field("b", &self.1).finish(),
                    3 => f.debug_list().entries(&self.1).finish(),
                    4 => f.debug_set().entries(0..0).finish(),
                    5 => f.debug_map().entries([("a", &self.1)]).finish(),
                    _ => f.debug_struct("Empty").finish(),
                }
            }
        }
        #[derive(Debug)]
        struct Outer {
            ids: Vec<Option<Id>>,
        }
        let outer = Outer { ids: (0..7).map(|n| Some(Id(n, vec![n]))).collect() };
        format!("{outer:?} {outer:#?}")
    }
}

same_as_rustc! { types_of_std_have_their_debug_format:
    {
        let x = Some((1, "a\"\n", (), (true,)));
        format!("{x:?} {:#?} {{{}}}", x, -1)
    }
    {
        let mut m = std::collections::BTreeMap::new();
        m.insert(1, vec![2]);
        let a = format!("{m:#?}");
        (a, format!("{:?}", m.get_mut(&1)))
    }
    {
        let s: std::collections::BTreeSet<_> = (1..3).collect();
        format!("{s:?}{:?}", std::cmp::Reverse(1.cmp(&2)))
    }
    { format!("{:?}", std::time::Duration::from_millis(1500)) }
    { (format!("{:?}", HashMap::from([(1, 'a')])), format!("{:?}", HashSet::from(["a"]))) }
}

same_as_rustc! { debug_can_be_derived:
    {
        #[derive(Debug)]
        struct A { b: Vec<B> }
        #[derive(Debug)]
        enum B { C, D(u8), E { f: i8 } }
        let a = A { b: vec![B::C, B::D(1), B::E { f: -1 }] };
        format!("{a:?}{a:#?}")
    }
}

same_as_rustc! { side_effects_of_arguments_happen_before_printing:
    { let mut v = vec![1, 2]; format!("{v:?} {:?}", v.pop()) }
    {
        let mut n = 0;
        println!("{:?}", { n += 1; n });
        println!();
        dbg!(n, 2)
    }
}
