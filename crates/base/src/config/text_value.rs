//! Values that users write as a short text, such as the goal `< 30s`.

/// Implements `FromStr`, `Serialize` and `Deserialize` for a type with `Display` and
/// `fn read(&str)`. So a value is checked in the same way wherever it comes from.
#[macro_export]
macro_rules! written_as_text {
    ($type:ty) => {
        impl std::str::FromStr for $type {
            type Err = $crate::error::Error;

            fn from_str(text: &str) -> Result<Self, Self::Err> {
                Self::read(text).map_err($crate::error::Error::invalid)
            }
        }

        impl serde::Serialize for $type {
            fn serialize<S: serde::Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
                serializer.serialize_str(&self.to_string())
            }
        }

        impl<'de> serde::Deserialize<'de> for $type {
            fn deserialize<D: serde::Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
                Self::read(&String::deserialize(deserializer)?).map_err(serde::de::Error::custom)
            }
        }
    };
}
