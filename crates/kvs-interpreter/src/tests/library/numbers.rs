//! The methods of integers.
//!
//! Each block is both compiled and interpreted. It must have the same value both ways, or panic both ways.

use crate::tests::same_as_rustc;

same_as_rustc! { limits_and_powers_are_exact:
    { (u8::MAX, i16::MIN, u32::min_value(), i8::max_value(), 7u32.div_ceil(2), 2u64.pow(9), (-3i32).abs()) }
}

same_as_rustc! { overflow_is_checked_wrapped_or_saturated_on_request:
    { (250u8.checked_add(6), 1u8.checked_sub(1), 16u8.checked_mul(16), 3usize.abs_diff(5), 6u8.is_multiple_of(3)) }
    { (250u8.wrapping_add(9), 1u32.wrapping_sub(2), u64::MAX.wrapping_mul(u64::MAX), 5.clamp(1, 3)) }
    { (250u8.saturating_add(9), 1u8.saturating_sub(2), (-100i8).saturating_mul(2), (-100i8).saturating_add(-99)) }
    { (3u8.checked_pow(6), (-3i8).saturating_pow(5), 255u8.overflowing_add(2), 1i8.is_negative(), 1u8.checked_rem(0)) }
}

same_as_rustc! { narrowing_conversion_fails_if_the_number_does_not_fit:
    {
        let n: u8 = 300u32.try_into().unwrap_or(7);
        let w: u64 = n.into();
        (w, u8::try_from(-1).ok(), usize::from(true))
    }
    { format!("{:?}", u8::try_from(300)) }
    { let n: u32 = 5usize.try_into().unwrap_or_default(); n }
}

same_as_rustc! { bits_are_counted_and_rotated:
    { [0u8, 1, 6, 128, 255].map(|n| (n.count_ones(), n.count_zeros(), n.leading_zeros(), n.trailing_zeros())) }
    { ((-2i16).count_ones(), (-2i16).leading_zeros(), u64::BITS, 9u32.ilog2(), 8u8.is_power_of_two()) }
    { (0u8.next_power_of_two(), 5u8.next_power_of_two(), 0x81u8.rotate_left(9), (-128i8).rotate_right(1)) }
}

same_as_rustc! { result_that_does_not_exist_panics:
    { 200u8.next_power_of_two() }
    { 0u8.ilog2() }
    { i128::MAX + 1 }
}

same_as_rustc! { integers_convert_to_and_from_bytes:
    { (258u16.to_be_bytes(), (-2i32).to_le_bytes(), i16::from_be_bytes([255, 254]), u32::from_le_bytes([1, 2, 0, 0])) }
    {
        let bytes = vec![0, 0, 1, 2, 3];
        u32::from_be_bytes(bytes[..4].try_into().unwrap())
    }
}

same_as_rustc! { slice_of_the_wrong_length_is_no_integer:
    {
        let bytes = vec![0, 1, 2];
        u16::from_be_bytes(bytes[..].try_into().unwrap())
    }
}

same_as_rustc! { negative_operands_are_handled:
    { [(-7, 2), (7, -2), (-7, -2), (6, 2)].map(|(a, b): (i8, i8)| (a.div_euclid(b), a.checked_rem(b), a.midpoint(b))) }
    { (i8::MIN.abs_diff(127), i8::MIN.unsigned_abs(), 0i8.signum(), (-4i8).signum(), 1i8.is_positive()) }
    { (7u8.checked_div(2), 7u8.checked_div(0), i8::MIN.checked_div(-1), (-7i8).rem_euclid(3), (-7i8).rem_euclid(-3)) }
}

same_as_rustc! { integers_can_have_128_bits:
    {
        let wide = u64::MAX as u128 * 1_000;
        (wide, wide as u64, wide.saturating_sub(1), -(wide as i128), i128::MIN)
    }
    { (1u128 << 100).checked_sub(1 << 101) }
}
