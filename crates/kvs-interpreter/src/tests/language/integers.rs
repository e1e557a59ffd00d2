//! Integer arithmetic.
//!
//! Each block is both compiled and interpreted. It must have the same value both ways, or panic both ways.

use crate::tests::same_as_rustc;

same_as_rustc! { operators_have_their_precedence:
    { (1 + 2 * 3 - 4 / 2 % 3, -7 / 2, -7 % 2, 1 << 4 >> 1, 6 & 3 | 8 ^ 1, !5u8, !5i32, true ^ true | false) }
}

same_as_rustc! { literal_overflows_only_if_its_inferred_type_is_too_small:
    {
        let a = 200;
        let b: u8 = a;
        a + 100
    }
    {
        let a = 200;
        let b: u16 = a;
        a + 100
    }
    {
        let mut n = 0;
        n -= 1;
        vec![1][..n].len()
    }
    { 2_000_000_000 + 2_000_000_000 }
}

same_as_rustc! { casts_truncate_or_extend:
    { (300 as u32 as u8, -1i32 as u64, 200u8 as i8, true as usize, 5_000_000_000 as u64, 0xff_u8 << 4) }
}

same_as_rustc! { division_by_zero_panics:
    { let zero = 0; 1 / zero }
}

same_as_rustc! { overflow_panics:
    { 1u32 << 32 }
    { i32::MIN % -1 }
    { u64::MAX * u64::MAX }
}

same_as_rustc! { operators_accept_references:
    {
        let a = &3;
        let b = &4;
        (a + b, a * 2, a < b, *a == 3, a.max(b), -a)
    }
}
