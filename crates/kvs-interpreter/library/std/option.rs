// `Option` and `Result`.

impl<T> Option<T> {
    pub fn is_some(&self) -> bool { matches!(self, Some(_)) }
    pub fn is_none(&self) -> bool { matches!(self, None) }
    pub fn is_some_and(self, f: fn(T) -> bool) -> bool { self.map_or(false, f) }
    pub fn is_none_or(self, f: fn(T) -> bool) -> bool { self.map_or(true, f) }
    pub fn as_ref(&self) -> Option<&T> { identity(self) }
    pub fn as_mut(&mut self) -> Option<&mut T> { if let Some(value) = self { Some(value) } else { None } }
    pub fn expect(self, message: &str) -> T { if let Some(value) = self { value } else { panic(message) } }
    pub fn unwrap(self) -> T { self.expect("`unwrap` is called on `None`") }
    pub fn unwrap_or(self, other: T) -> T { if let Some(value) = self { value } else { other } }
    pub fn unwrap_or_else(self, f: fn() -> T) -> T { if let Some(value) = self { value } else { f() } }
    pub fn unwrap_or_default(self) -> T where T: Default { self.unwrap_or_else(T::default) }
    pub fn map<U>(self, f: fn(T) -> U) -> Option<U> { Some(f(self?)) }
    pub fn map_or<U>(self, other: U, f: fn(T) -> U) -> U { if let Some(value) = self { f(value) } else { other } }
    pub fn map_or_else<U>(self, other: fn() -> U, f: fn(T) -> U) -> U { self.map(f).unwrap_or_else(other) }
    pub fn ok_or<E>(self, error: E) -> Result<T, E> { self.map_or(Err(error), Ok) }
    pub fn ok_or_else<E>(self, f: fn() -> E) -> Result<T, E> { self.map_or_else(|| Err(f()), Ok) }
    pub fn inspect(self, f: fn(&T)) -> Self { f(&self?); self }
    pub fn as_slice(&self) -> &[T] { &Vec::from_iter(*self) }
    pub fn and<U>(self, other: Option<U>) -> Option<U> { self?; other }
    pub fn and_then<U>(self, f: fn(T) -> Option<U>) -> Option<U> { f(self?) }
    pub fn filter(self, f: fn(&T) -> bool) -> Self { if f(&self?) { self } else { None } }
    pub fn or(self, other: Self) -> Self { if self.is_some() { self } else { other } }
    pub fn or_else(self, f: fn() -> Self) -> Self { if self.is_some() { self } else { f() } }
    pub fn xor(self, other: Self) -> Self { if self.is_some() && other.is_some() { None } else { self.or(other) } }
    pub fn zip<U>(self, other: Option<U>) -> Option<(T, U)> { Some((self?, other?)) }
    pub fn take(&mut self) -> Self { replace(self, None) }
    pub fn take_if(&mut self, f: fn(&mut T) -> bool) -> Self { if f(self.as_mut()?) { self.take() } else { None } }
    pub fn replace(&mut self, value: T) -> Self { replace(self, Some(value)) }
    pub fn insert(&mut self, value: T) -> &mut T { *self = Some(value); self.as_mut().unwrap() }
    pub fn get_or_insert(&mut self, value: T) -> &mut T { self.insert(self.unwrap_or(value)) }
    pub fn get_or_insert_with(&mut self, f: fn() -> T) -> &mut T { self.insert(self.unwrap_or_else(f)) }
    pub fn get_or_insert_default(&mut self) -> &mut T where T: Default { self.get_or_insert_with(T::default) }
    pub fn into_iter(self) -> Iterator<T> { if let Some(value) = self { once(value) } else { empty() } }
    pub fn iter(&self) -> Iterator<&T> { self.as_ref().into_iter() }
    pub fn iter_mut(&mut self) -> Iterator<&mut T> { self.as_mut().into_iter() }
    pub fn from_iter<A>(items: impl IntoIterator<Item = Option<A>>) -> Self where T: FromIterator<A> {
        let mut all = Vec::new();
        for item in items { all.push(item?); }
        Some(T::from_iter(all))
    }
}

impl<T> Option<&T> {
    pub fn cloned(self) -> Option<T> { identity(self) }
    pub fn copied(self) -> Option<T> where T: Copy { identity(self) }
}

impl<T> Option<&mut T> {
    pub fn cloned(self) -> Option<T> { Some(*self?) }
    pub fn copied(self) -> Option<T> where T: Copy { Some(*self?) }
}

impl<A, B> Option<(A, B)> {
    pub fn unzip(self) -> (Option<A>, Option<B>) { (self.map(|pair| pair.0), self.map(|pair| pair.1)) }
}

impl<T> Option<Vec<T>> { pub fn as_deref(&self) -> Option<&[T]> { identity(self) } }
impl Option<String> { pub fn as_deref(&self) -> Option<&str> { identity(self) } }
impl<T> Option<Box<T>> { pub fn as_deref(&self) -> Option<&T> { identity(self) } }
impl<T> From<T> for Option<T> { fn from(value: T) -> Self { Some(value) } }
impl<T, E> Option<Result<T, E>> {
    pub fn transpose(self) -> Result<Option<T>, E> { self.map_or(Ok(None), |result| result.map(Some)) }
}
impl<T> Option<Option<T>> { pub fn flatten(self) -> Option<T> { self? } }

impl<T, E> Result<T, E> {
    pub fn ok(self) -> Option<T> { if let Ok(value) = self { Some(value) } else { None } }
    pub fn err(self) -> Option<E> { if let Err(error) = self { Some(error) } else { None } }
    pub fn is_ok_and(self, f: fn(T) -> bool) -> bool { self.ok().is_some_and(f) }
    pub fn is_err_and(self, f: fn(E) -> bool) -> bool { self.err().is_some_and(f) }
    pub fn map_or<U>(self, other: U, f: fn(T) -> U) -> U { self.ok().map_or(other, f) }
    pub fn map_err<F>(self, f: fn(E) -> F) -> Result<T, F> { self.map(Ok).unwrap_or_else(|error| Err(f(error))) }
    pub fn and_then<U>(self, f: fn(T) -> Result<U, E>) -> Result<U, E> { f(self?) }
    pub fn unwrap_or_default(self) -> T where T: Default { self.ok().unwrap_or_default() }
    pub fn is_ok(&self) -> bool { matches!(self, Ok(_)) }
    pub fn is_err(&self) -> bool { !self.is_ok() }
    pub fn map<U>(self, f: fn(T) -> U) -> Result<U, E> { Ok(f(self?)) }
    pub fn expect(self, message: &str) -> T { self.ok().expect(message) }
    pub fn unwrap(self) -> T { self.expect("`unwrap` is called on an `Err`") }
    pub fn unwrap_or(self, other: T) -> T { self.ok().unwrap_or(other) }
    pub fn unwrap_or_else(self, f: fn(E) -> T) -> T { match self { Ok(value) => value, Err(error) => f(error) } }
    pub fn expect_err(self, message: &str) -> E { self.err().expect(message) }
    pub fn unwrap_err(self) -> E { self.expect_err("`unwrap_err` is called on an `Ok`") }
    pub fn as_ref(&self) -> Result<&T, &E> { identity(self) }
    pub fn as_mut(&mut self) -> Result<&mut T, &mut E> {
        match self { Ok(value) => Ok(value), Err(error) => Err(error) }
    }
    pub fn map_or_else<U>(self, other: fn(E) -> U, f: fn(T) -> U) -> U { self.map(f).unwrap_or_else(other) }
    pub fn and<U>(self, other: Result<U, E>) -> Result<U, E> { self?; other }
    pub fn or<F>(self, other: Result<T, F>) -> Result<T, F> { self.map_or(other, Ok) }
    pub fn or_else<F>(self, f: fn(E) -> Result<T, F>) -> Result<T, F> { self.map_or_else(f, Ok) }
    pub fn inspect(self, f: fn(&T)) -> Self { f(&self?); self }
    pub fn inspect_err(self, f: fn(&E)) -> Self { self.err().inspect(f); self }
    pub fn into_iter(self) -> Iterator<T> { self.ok().into_iter() }
    pub fn iter(&self) -> Iterator<&T> { self.as_ref().into_iter() }
    pub fn from_iter<A>(items: impl IntoIterator<Item = Result<A, E>>) -> Self where T: FromIterator<A> {
        let mut all = Vec::new();
        for item in items { all.push(item?); }
        Ok(T::from_iter(all))
    }
}

impl<T, E> Result<&T, E> {
    pub fn cloned(self) -> Result<T, E> { identity(self) }
    pub fn copied(self) -> Result<T, E> where T: Copy { identity(self) }
}

impl<E> Result<String, E> { pub fn as_deref(&self) -> Result<&str, &E> { identity(self) } }
impl<T, E> Result<Option<T>, E> {
    pub fn transpose(self) -> Option<Result<T, E>> { self.map_or_else(|error| Some(Err(error)), |value| value.map(Ok)) }
}

// A type on which `?` works, with the type of its success.
trait Try<T> { fn success(self) -> Option<T>; fn of_success(value: T) -> Self; }
impl<T> Try<T> for Option<T> { fn success(self) -> Self { self } fn of_success(value: T) -> Self { Some(value) } }
impl<T, E> Try<T> for Result<T, E> {
    fn success(self) -> Option<T> { self.ok() }
    fn of_success(value: T) -> Self { Ok(value) }
}
