//! Signing in: with a token, or by another party that the cluster trusts.

use maud::{Markup, html};
use state::State;

use crate::frame::{Section, page};
use crate::{Account, Page, Reader};

/// The page that anybody sees. It never holds a token: the script keeps it.
#[must_use]
pub fn sign_in(state: &State, reader: &Reader<'_>, why: &str) -> Page {
    if let Account::Token(accessor) = reader.account
        && let Some(token) = state.acl_token(accessor).filter(|_| why.is_empty())
    {
        let main =
            html! { h1 { "Your token" } p { (token.name) } (super::administration::rights(state, token)) };
        return page(state, reader, Section::None, "Your token", &main);
    }
    let why = match why {
        "denied" => "Your token does not allow this. Another one may.",
        "anonymous" => "This page needs a token.",
        "ended" => "Your token is no longer valid.",
        _ => "",
    };
    let main = html! {
        div .narrow {
            h1 { "Sign in" }
            @if !why.is_empty() { p .sentence role="alert" { (why) } }
            @if *reader.account == Account::Open {
                p { "ACLs are disabled: anyone who can reach this cluster can see and change everything." }
                p { a href="/ui/jobs" { "To the jobs" } }
            } @else { (form(state)) }
        }
    };
    page(state, reader, Section::None, "Sign in", &main)
}

fn form(state: &State) -> Markup {
    let of = |kind: &'static str| state.acl_auth_methods().filter(move |method| method.method_type == kind);
    html! {
        form #sign-in .fields data-submit="signIn" {
            label for="token" { "Token" }
            input #token type="password" name="token" required autocomplete="off" maxlength="10000" placeholder="Secret ID";
            @if of("JWT").next().is_some() {
                label for="method" { "Kind of token" }
                select #method name="method" {
                    option value="" { "ACL token" }
                    @for method in of("JWT") { option value=(method.name) { "JWT for " (method.name) } }
                }
            }
            label .check { input type="checkbox" name="stay"; " Stay signed in on this computer" }
            button .primary type="submit" { "Sign in" }
            p .error role="alert" {}
        }
        @for method in of("OIDC") {
            p { button type="button" data-click="beginLogin" data-method=(method.name) { "Sign in with " (method.name) } }
        }
        p .muted {
            "Unless you stay signed in, the token is forgotten when you close the last tab. "
            "In a terminal, " code { "nomadctl ui -authenticate" } " signs you in without typing it."
        }
    }
}
