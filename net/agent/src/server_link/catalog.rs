//! The stream of the catalog.

use model::Name;
use model::catalog::CatalogPush;
use model::link::{ClientMessage, ServerMessage};
use server::{CLIENT_FRAME, FromServer, ToServer};
use tokio::sync::mpsc;

use super::QuicLink;
use super::call_failure::CallFailure;

impl QuicLink {
    /// Passes the catalog on until the connection ends or nobody listens.
    pub(super) async fn watch_catalog(
        &self,
        namespaces: Vec<Name>,
        pushes: mpsc::Sender<CatalogPush>,
    ) -> Result<(), CallFailure> {
        let unavailable = |error: wire::frame::CallError| CallFailure::Unavailable(error.to_string());
        let connection = self.connection().await?;
        let message = ClientMessage::WatchCatalog(namespaces.clone());
        if message.since() > self.state().version {
            // An older server has no catalog, and what needs one must not wait for it.
            if pushes.send(CatalogPush::empty(namespaces)).await.is_ok() {
                pushes.closed().await;
            }
            return Ok(());
        }

        let mut answers = wire::frame::call_stream(&connection, &ToServer(message), CLIENT_FRAME)
            .await
            .map_err(unavailable)?;
        let forward = async {
            while let Some(FromServer(ServerMessage::Catalog(push))) =
                answers.next().await.map_err(unavailable)?
            {
                if pushes.send(push).await.is_err() {
                    break;
                }
            }
            Ok(())
        };
        tokio::select! {
            () = pushes.closed() => Ok(()),
            outcome = forward => outcome,
        }
    }
}
