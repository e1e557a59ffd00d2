//! The methods of `Result`.
//!
//! Each block is both compiled and interpreted. It must have the same value both ways, or panic both ways.

use crate::tests::same_as_rustc;

same_as_rustc! { predicates_test_the_variant:
    { [Ok(1), Err(2)].map(|r| (r.is_ok(), r.is_err(), r.map(|n| n + 5), r.unwrap_or_else(|e| e))).to_vec() }
    { [Ok(1), Err(2)].map(|r| (r.err(), r.is_ok_and(|n| n > 0), r.is_err_and(|n| n > 0))).to_vec() }
}

same_as_rustc! { combinators_map_one_variant_and_keep_the_other:
    {
        let (ok, err): (Result<u8, u8>, Result<u8, u8>) = (Ok(1), Err(2));
        [ok, err]
            .map(|r| (r.and(Ok(5)), r.or(Ok::<_, ()>(6)), r.or_else(|e| Err(e + 1)), r.map_or_else(|e| e, |v| v + 7)))
    }
    { [Ok(1), Err(2)].map(|r| (r.map_or(0, |n| n), r.map_err(|n| n + 1), r.and_then(|n| Ok(n + 1)))).to_vec() }
}

same_as_rustc! { content_can_be_borrowed:
    {
        let mut r: Result<u8, u8> = Err(2);
        *r.as_mut().unwrap_err() += 1;
        (r.as_ref().copied().is_ok(), r.expect_err("no"))
    }
    {
        let mut seen = vec![];
        for r in [Ok(1), Err(2)] {
            r.inspect(|v| seen.push(*v)).inspect_err(|e| seen.push(e * 9));
        }
        seen
    }
    {
        let r: Result<String, u8> = Ok("a".into());
        (r.as_deref() == Ok("a"), r.iter().count(), r.as_ref().cloned().is_ok())
    }
}

same_as_rustc! { unwrapping_the_wrong_variant_panics:
    { Ok::<u8, u8>(1).unwrap_err() }
}

same_as_rustc! { iteration_stops_at_the_first_failure:
    { [Ok(1), Err(2), Err(3)].into_iter().collect::<Result<Vec<u8>, u8>>() }
    { ([1u8, 200, 99].iter().try_fold(0u8, |sum, n| sum.checked_add(*n)), (1..3).try_fold(0, |sum, n| Some(sum + n))) }
    { (1..9).try_for_each(|n| if n < 4 { Ok(()) } else { Err(n) }) }
}

same_as_rustc! { flattening_skips_errors:
    { ["1", "x", "3"].iter().flat_map(|text| text.parse::<u8>()).collect::<Vec<_>>() }
}

same_as_rustc! { result_and_option_are_transposed:
    { (Some(Err::<u8, u8>(1)).transpose(), Ok::<Option<u8>, u8>(None).transpose(), Option::from(1)) }
}
