//! Macros that list the members of a family, such as all detectors, one per line.

/// Declares a family: the modules of its members, and an enum with one variant for each (see
/// [`kinds!`](crate::kinds)).
///
/// Each line `"kind" => module::Member,` names a file `module.rs` beside the list. It contains a
/// type `Member` that is declared with [`table!`](crate::table). `seen as dyn Trait` adds the
/// method `implementation()`, which returns the member as a trait object. `visited by Visitor` adds
/// the method `visit()`, which passes the member with its own type, so that code is compiled
/// separately for each member. A last line `_ => module::Member,` is the member for all
/// [added kinds](super::AddedKind). The family reads it itself.
#[macro_export]
macro_rules! family {
    (
        $(#[doc = $about:literal])+
        $vis:vis enum $name:ident, a $what:literal read with $context:ty
            $(, seen as dyn $seen:path)? $(, visited by $visitor:path)?;
        $($kind:literal => $module:ident::$member:ident,)+
        $(_ => $added_module:ident::$added:ident,)?
    ) => {
        $(pub(crate) mod $module; $vis use $module::$member;)+
        $($vis mod $added_module; $vis use $added_module::$added;)?

        $crate::kinds! {
            $(#[doc = $about])+
            $vis enum $name, a $what read with $context;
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

        $crate::family!(@seen [$($seen)?] $name $($member)+ $($added)?);
        $crate::family!(@visited [$($visitor)?] $name $($member)+ $($added)?);
    };
    (@seen [] $name:ident $($member:ident)+) => {};
    (@seen [$seen:path] $name:ident $($member:ident)+) => {
        impl $name {
            /// The implementation as a trait object.
            pub fn implementation(&self) -> &(dyn $seen + 'static) {
                match self { $(Self::$member(member) => member,)+ }
            }
        }
    };
    (@visited [] $name:ident $($member:ident)+) => {};
    (@visited [$visitor:path] $name:ident $($member:ident)+) => {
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
        $vis:vis enum $name:ident, a $what:literal read with $context:ty;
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
                match table.kind($what, &[$($kind),+])? {
                    $($kind => $crate::config::Table::read(table, context)
                        .map(Self::$member),)+
                    _ => None,
                }
            }
        }

        $crate::table!(@from_value [] $name $context);
    };
}
