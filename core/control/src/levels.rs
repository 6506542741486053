//! Feature levels of the servers in the group, which decide whether a command may be proposed.
//!
//! A server that meets a command beyond its feature level stops, so that none is proposed before every member has said
//! that it knows the level. `state::FEATURE_LEVEL` tells how to add a command.

use model::Name;

/// A server of the group, and what it said of itself.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Member {
    /// Its name.
    pub name: Name,
    /// The feature level that it knows; none while it does not answer.
    pub level: Option<u8>,
}

/// The reason that a command may not be proposed yet.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub enum LevelError {
    /// A server is too old.
    #[error(
        "server \"{0}\" runs an older version of nomadctl that does not know this yet: upgrade it, then try again"
    )]
    Older(Name),
    /// Nobody knows what a server knows.
    #[error(
        "server \"{0}\" does not answer, and this may be used only once every server has said that its version knows \
         it: start that server, or take it out with 'nomadctl operator raft remove-peer', then try again"
    )]
    Silent(Name),
}

/// The feature level that every member knows.
#[must_use]
pub fn common(members: &[Member]) -> u8 {
    members.iter().map(|member| member.level.unwrap_or(0)).min().unwrap_or(0)
}

/// Checks that every member knows `level`.
///
/// # Errors
/// Names the first that does not, one that is too old before one that does not answer.
pub fn check(members: &[Member], level: u8) -> Result<(), LevelError> {
    let older = members.iter().find(|member| member.level.is_some_and(|known| known < level));
    let silent = members.iter().find(|member| member.level.is_none());
    match (older, silent) {
        _ if level == 0 => Ok(()),
        (Some(member), _) => Err(LevelError::Older(Name::clone(&member.name))),
        (None, Some(member)) => Err(LevelError::Silent(Name::clone(&member.name))),
        (None, None) => Ok(()),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_level_may_be_used_once_every_server_has_said_that_it_knows_it() {
        let members = |levels: [Option<u8>; 3]| {
            let names = ["a", "b", "c"];
            names.into_iter().zip(levels).map(|(name, level)| Member { name: name.into(), level }).collect()
        };
        let cases = [
            ([Some(1), Some(1), Some(2)], 1, None),
            ([Some(1), Some(0), None], 0, Some("\"b\" runs an older version")),
            ([Some(1), None, Some(1)], 0, Some("\"b\" does not answer")),
            ([Some(0), Some(0), Some(0)], 0, Some("\"a\" runs an older version")),
            ([Some(2), Some(1), Some(2)], 1, None),
        ];
        for (levels, all, problem) in cases {
            let members: Vec<Member> = members(levels);
            assert_eq!(common(&members), all, "{levels:?}");
            assert_eq!(check(&members, 0), Ok(()), "what was always there needs nobody's word");
            match (check(&members, 1), problem) {
                (Ok(()), None) => {}
                (Err(error), Some(text)) => assert!(error.to_string().contains(text), "{error}"),
                other => panic!("{levels:?}: {other:?}"),
            }
        }
    }
}
