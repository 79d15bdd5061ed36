//! Macros that list the members of a family, such as all detectors, one per line.
//!
//! A *family* is an enum of tables, of which a scenario chooses one *member* with the key `kind`.
//! For example:
//!
//! ```text
//! family! {
//!     /// A shape.
//!     pub enum Shape, a "shape" read with Paper, seen as dyn Draw;
//!     "circle" => circle::Circle,
//!     "square" => square::Square,
//! }
//! ```
//!
//! `"shape"` is the noun for errors (`"oval" is not a shape kind`), and `Paper` is the context with
//! which each member is read. This generates:
//!
//! ```text
//! // By `family!`:
//! mod circle;  pub use circle::Circle;
//! mod square;  pub use square::Square;
//! impl Shape {
//!     const KINDS: &[&str] = &["circle", "square"];
//!     fn kind(&self) -> &str { … }
//!     fn implementation(&self) -> &dyn Draw { … }
//! }
//!
//! // By `kinds!`, which it calls:
//! pub enum Shape { Circle(Circle), Square(Square) }
//! impl Table<Paper> for Shape { … }       // reads `kind`, then the keys of that member
//! impl FromValue<Paper> for Shape { … }   // allows `shape = { kind = "circle" }`
//! ```

/// Declares a family: the modules of its members, and an enum with one variant for each (see
/// [`kinds!`](crate::kinds)).
///
/// Each line `"kind" => module::Member,` names a file `module.rs` beside the list. It contains a
/// type `Member` that is declared with [`table!`](crate::table). Three parts are optional:
///
/// - `seen as dyn Trait` adds `implementation()`, which returns the member as a trait object.
/// - `visited by Visitor` adds `visit()`, which passes the member with its own type, so that code
///   is compiled separately for each member.
/// - A last line `_ => module::Member,` is the member for all [added kinds](super::AddedKind). The
///   generated `read` does not read it, so the module of the family must.
#[macro_export]
macro_rules! family {
    (
        $(#[doc = $about:literal])+
        $vis:vis enum $name:ident, a $noun:literal read with $context:ty
            $(, seen as dyn $member_trait:path)? $(, visited by $visitor:path)?;
        $($kind:literal => $module:ident::$member:ident,)+
        $(_ => $added_module:ident::$added:ident,)?
    ) => {
        $(pub(crate) mod $module; $vis use $module::$member;)+
        $($vis mod $added_module; $vis use $added_module::$added;)?

        $crate::kinds! {
            $(#[doc = $about])+
            $vis enum $name, a $noun read with $context;
            $($kind => $member,)+
            $(_ => $added,)?
        }

        impl $name {
            /// All values of `kind`.
            $vis const KINDS: &'static [&'static str] = &[$($kind),+];

            /// The value of `kind` for this member.
            $vis fn kind(&self) -> &'static str {
                match self { $(Self::$member(_) => $kind,)+ $(Self::$added(added) => added.kind,)? }
            }
        }

        // The optional methods need rules of their own, because a macro cannot repeat the members
        // inside `$(…)?`.
        $crate::family!(@implementation_method [$($member_trait)?] $name $($member)+ $($added)?);
        $crate::family!(@visit_method [$($visitor)?] $name $($member)+ $($added)?);
    };
    // A method whose trait is not given is left out.
    (@$method:ident [] $($unused:ident)+) => {};
    (@implementation_method [$member_trait:path] $name:ident $($member:ident)+) => {
        impl $name {
            /// The implementation as a trait object.
            pub fn implementation(&self) -> &(dyn $member_trait + 'static) {
                match self { $(Self::$member(member) => member,)+ }
            }
        }
    };
    (@visit_method [$visitor:path] $name:ident $($member:ident)+) => {
        impl $name {
            /// Calls the visitor with the member's own type.
            pub(crate) fn visit<V: $visitor>(&self, visitor: V) -> V::Output {
                match self { $(Self::$member(member) => visitor.visit(member),)+ }
            }
        }
    };
}

/// Declares an enum of tables that differ by their `kind`. Each variant is a type that is declared
/// with [`table!`](crate::table).
#[macro_export]
macro_rules! kinds {
    (
        $(#[doc = $about:literal])+
        $vis:vis enum $name:ident, a $noun:literal read with $context:ty;
        $($kind:literal => $member:ident,)+
        $(_ => $added:ident,)?
    ) => {
        $(#[doc = $about])+
        #[derive(Clone, Debug, serde::Serialize)]
        #[serde(tag = "kind")]
        $vis enum $name {
            $(
                #[doc = concat!("`kind = \"", $kind, "\"`")]
                #[serde(rename = $kind)]
                $member($member),
            )+
            $(
                /// A kind that the user's program has added.
                #[serde(untagged)]
                $added($added),
            )?
        }

        impl $crate::config::Table<$context> for $name {
            #[inline]
            fn declaration() -> $crate::config::TableDeclaration {
                let about = concat!($($about),+).trim();
                let mut declaration =
                    $crate::config::TableDeclaration::new(stringify!($name), about);
                $(declaration.kinds.push(
                    ($kind, <$member as $crate::config::Table<$context>>::declaration()),
                );)+
                declaration
            }

            #[inline]
            fn read(
                table: &mut $crate::config::TableReader<'_>,
                context: &$context,
            ) -> Option<Self> {
                match table.kind($noun, &[$($kind),+])? {
                    $($kind => $crate::config::Table::read(table, context)
                        .map(Self::$member),)+
                    _ => None,
                }
            }
        }

        $crate::table!(@from_value [] $name $context);
    };
}
