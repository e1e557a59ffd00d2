//! Moving, cloning and boxing values.
//!
//! Each block is both compiled and interpreted. It must have the same value both ways, or panic both ways.

use std::cmp;
use std::mem;

use crate::tests::same_as_rustc;

same_as_rustc! { values_are_swapped_taken_and_replaced:
    {
        let mut a = 1;
        let mut b = 2;
        mem::swap(&mut a, &mut b);
        drop(a);
        (mem::take(&mut a), mem::replace(&mut b, 5), a)
    }
}

same_as_rustc! { borrowed_values_become_owned:
    {
        let mut a = 1u8;
        a.clone_from(&4);
        (a.to_owned(), a.to_string(), cmp::max(a, 9), cmp::min(a, 9))
    }
    { [1, 2].iter().map(Clone::clone).chain([3].iter().map(ToOwned::to_owned)).last() }
}

same_as_rustc! { box_gives_access_to_its_content:
    {
        let mut b = Box::new((1, vec![2]));
        b.0 += 1;
        b.1.push(3);
        let c = *b.clone();
        (c, b.as_ref().0, format!("{b:?}"))
    }
    {
        let mut b: Box<u8> = 1.into();
        *b.as_mut() += 1;
        *b += 1;
        Some(b).as_deref().copied()
    }
}
