//! Parses formulas.
//!
//! Operator precedence, from highest to lowest: `* /`, `+ -`, comparisons, `not`, `and`, `or`.
//!
//! The parser descends recursively, with a method for each rule. Braces mean repetition.
//!
//! ```text
//! disjunction = conjunction { "or" conjunction }
//! conjunction = negation { "and" negation }
//! negation    = "not" negation | sum [ comparison sum ]
//! sum         = product { ("+" | "-") product }
//! product     = operand { ("*" | "/") operand }
//! operand     = "-" operand | function "(" sum "," sum ")" | "(" disjunction ")" | value | path
//! ```

use std::ops::Range;

use super::tokens::{Token, tokenize};
use super::value::FormulaValue;
use super::{Expression, ExpressionKind, FUNCTIONS, FormulaError, FormulaPath};
use crate::config::parse_path;
use crate::error::printable;

/// The maximum depth of nested parentheses, calls, signs and `not`s.
const MAX_DEPTH: usize = 64;

const COMPARISONS: [&str; 6] = ["<", "<=", ">", ">=", "==", "!="];

/// Parses a whole formula. Returns its expression, and the paths that the expression refers to.
pub(super) fn parse(text: &str) -> Result<(Expression, Vec<FormulaPath>), FormulaError> {
    let tokens = tokenize(text)?;
    let mut parser = Parser { tokens: &tokens, end: text.len(), paths: Vec::new(), depth: 0 };
    let expression = parser.disjunction()?;

    if let Some((token, span)) = parser.tokens.first() {
        let reason = format!("unexpected `{}` after the condition", printable(&text[span.clone()]));
        let help = match token {
            Token::Operator(operator) if COMPARISONS.contains(operator) => {
                "combine two comparisons: a < b and b < c"
            }
            _ => "write and, or, or a comparison before it",
        };
        return Err(FormulaError::new(span.clone(), reason).with_help(help));
    }
    Ok((expression, parser.paths))
}

type ParseResult = Result<Expression, FormulaError>;

struct Parser<'a> {
    /// The remaining tokens.
    tokens: &'a [(Token, Range<usize>)],
    /// The end of the text.
    end: usize,
    paths: Vec<FormulaPath>,
    depth: usize,
}

impl Parser<'_> {
    /// Takes the next token if it is one of these operators.
    fn take_operator(&mut self, operators: &[&str]) -> Option<&'static str> {
        match self.tokens {
            [(Token::Operator(operator), _), rest @ ..] if operators.contains(operator) => {
                self.tokens = rest;
                Some(operator)
            }
            _ => None,
        }
    }

    /// Parses operands with these left-associative operators between them.
    fn left_associative(
        &mut self,
        operators: &[&str],
        parse_operand: fn(&mut Self) -> ParseResult,
    ) -> ParseResult {
        let mut left = parse_operand(self)?;
        while let Some(operator) = self.take_operator(operators) {
            let right = parse_operand(self)?;
            left = operation(left, operator, right);
        }
        Ok(left)
    }

    fn disjunction(&mut self) -> ParseResult {
        self.left_associative(&["or"], Parser::conjunction)
    }

    fn conjunction(&mut self) -> ParseResult {
        self.left_associative(&["and"], Parser::negation)
    }

    /// Parses `not …`, a comparison, or just a sum.
    fn negation(&mut self) -> ParseResult {
        let start = self.next_start();
        if self.take_operator(&["not"]).is_some() {
            let inner = self.nested(Parser::negation)?;
            return Ok(Expression {
                span: start..inner.span.end,
                kind: ExpressionKind::Not(Box::new(inner)),
            });
        }

        let left = self.sum()?;
        match self.take_operator(&COMPARISONS) {
            Some(operator) => Ok(operation(left, operator, self.sum()?)),
            None => Ok(left),
        }
    }

    fn sum(&mut self) -> ParseResult {
        self.left_associative(&["+", "-"], Parser::product)
    }

    fn product(&mut self) -> ParseResult {
        self.left_associative(&["*", "/"], Parser::operand)
    }

    /// Parses a negative operand, a call, an expression in parentheses, a value or a path.
    fn operand(&mut self) -> ParseResult {
        let start = self.next_start();
        if self.take_operator(&["-"]).is_some() {
            // `-x` becomes `-1 * x`.
            let inner = self.nested(Parser::operand)?;
            let minus_one = Expression {
                span: start..start,
                kind: ExpressionKind::Value(FormulaValue::Number(-1.0)),
            };
            return Ok(operation(minus_one, "*", inner));
        }
        if let Some(function) = self.take_operator(&FUNCTIONS) {
            return self.nested(|parser| parser.arguments(function, start));
        }
        if self.take_operator(&["("]).is_some() {
            let inner = self.nested(Parser::disjunction)?;
            let end = self.next_start() + ")".len();
            return match self.take_operator(&[")"]) {
                Some(_) => Ok(Expression { span: start..end, kind: inner.kind }),
                None => Err(FormulaError::new(start..start + 1, "this parenthesis is not closed")
                    .with_help("add )")),
            };
        }
        self.value_or_path()
    }

    fn value_or_path(&mut self) -> ParseResult {
        let Some(((token, span), rest)) = self.tokens.split_first() else {
            let reason = "the condition is incomplete: a value is missing";
            let help = "write for example detector.timeout >= 2 * topology.interval";
            return Err(FormulaError::new(self.end..self.end, reason).with_help(help));
        };
        let kind = match token {
            Token::Value(value) => ExpressionKind::Value(value.clone()),
            Token::Path(path) => {
                let steps =
                    parse_path(path).map_err(|reason| FormulaError::new(span.clone(), reason))?;
                self.paths.push(FormulaPath { name: path.clone(), steps, span: span.clone() });
                ExpressionKind::Path(self.paths.len() - 1)
            }
            Token::Operator(operator) => {
                let reason = format!("expected a value, found `{operator}`");
                let help = "a value is a path, a number, a duration, or a text in quotes";
                return Err(FormulaError::new(span.clone(), reason).with_help(help));
            }
        };
        self.tokens = rest;
        Ok(Expression { span: span.clone(), kind })
    }

    /// Parses `(a, b)` after the name of a function.
    fn arguments(&mut self, function: &'static str, start: usize) -> ParseResult {
        let error = || {
            FormulaError::new(start..start + function.len(), format!("expected {function}(a, b)"))
        };
        self.take_operator(&["("]).ok_or_else(error)?;
        let first = self.sum()?;
        self.take_operator(&[","]).ok_or_else(error)?;
        let second = self.sum()?;
        self.take_operator(&[")"]).ok_or_else(error)?;
        Ok(operation(first, function, second))
    }

    /// The start of the next token.
    fn next_start(&self) -> usize {
        self.tokens.first().map_or(self.end, |(_, span)| span.start)
    }

    /// Parses one level deeper. The depth is limited, so that no formula can overflow the stack.
    fn nested(&mut self, rule: impl FnOnce(&mut Self) -> ParseResult) -> ParseResult {
        if self.depth == MAX_DEPTH {
            return Err(FormulaError::new(
                self.next_start()..self.end,
                "the condition has too many nested parentheses",
            ));
        }
        self.depth += 1;
        let expression = rule(self);
        self.depth -= 1;
        expression
    }
}

fn operation(left: Expression, operator: &'static str, right: Expression) -> Expression {
    let span = left.span.start..right.span.end;
    Expression { span, kind: ExpressionKind::Operation(operator, Box::new(left), Box::new(right)) }
}
