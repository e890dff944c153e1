//! Clients that use async-nats as its documentation shows. ../main.go describes the arguments and the output.
//!
//! It has the clients `publish` and `consume`. `consume-5s` lets its pull requests expire after 5 s,
//! `consume-one` asks for one message at a time, and `consume-slowly` needs 10 ms for each.
use std::collections::HashMap;
use std::time::{Duration, SystemTime, UNIX_EPOCH};

use async_nats::jetstream::{self, Context, consumer::pull, message::PublishMessage};
use async_nats::{ConnectOptions, Error, ServerAddr};
use futures_util::{StreamExt, future::join_all};
use tokio::time::sleep;

struct Client<'a> {
    js: &'a Context,
    name: &'a str,
    tag: &'a str,
}

impl Client<'_> {
    fn report(&self, id: &str, error: Option<Error>) {
        let at = SystemTime::now().duration_since(UNIX_EPOCH).unwrap_or_default();
        let mut line = serde_json::json!({"at": at.as_secs_f64(), "client": self.name, "id": id});
        if let Some(error) = error {
            line["error"] = error.to_string().into();
        }
        println!("{line}");
    }

    async fn publish_one(&self, subject: &str, id: &str) -> Result<(), Error> {
        let message = PublishMessage::build().payload(id.to_owned().into()).message_id(id);
        self.js.send_publish(subject.to_owned(), message).await?.await?;
        Ok(())
    }

    async fn publish(&self, subject: &str) -> Result<(), Error> {
        for number in 1u64.. {
            let id = format!("{}-{number}", self.tag);
            self.report(&id, self.publish_one(subject, &id).await.err());
            sleep(Duration::from_millis(200)).await;
        }
        Ok(())
    }

    /// It goes on after every error, so only the library can end it.
    async fn consume(&self, pattern: &str, stream: &str, durable: &str) -> Result<(), Error> {
        let config = pull::Config { durable_name: Some(durable.to_owned()), ..Default::default() };
        let consumer = self.js.get_stream(stream).await?.get_or_create_consumer(durable, config).await?;
        let mut messages = match pattern {
            "consume-5s" => consumer.stream().expires(Duration::from_secs(5)).heartbeat(Duration::from_secs(2)).messages().await?,
            "consume-one" => consumer.stream().max_messages_per_batch(1).messages().await?,
            _ => consumer.messages().await?,
        };
        while let Some(next) = messages.next().await {
            match next {
                Ok(message) => {
                    if pattern == "consume-slowly" {
                        sleep(Duration::from_millis(10)).await;
                    }
                    self.report(&String::from_utf8_lossy(&message.payload), message.ack().await.err());
                }
                Err(error) => self.report("next", Some(error.into())),
            }
        }
        Ok(())
    }

    async fn run(self) {
        let words: Vec<&str> = self.name.split(':').collect();
        let result = match words[..] {
            ["publish", subject] => self.publish(subject).await,
            [pattern, stream, durable] if pattern.starts_with("consume") => self.consume(pattern, stream, durable).await,
            _ => Err("there is no such client".into()),
        };
        self.report("ended", Some(result.err().unwrap_or_else(|| "the iterator ended".into())));
    }
}

#[tokio::main(flavor = "current_thread")]
async fn main() -> Result<(), Error> {
    let (mut options, mut names) = (HashMap::new(), Vec::new());
    let mut words = std::env::args().skip(1);
    while let Some(word) = words.next() {
        if word.starts_with('-') {
            options.insert(word, words.next().ok_or("the last option has no value")?);
        } else {
            names.push(word);
        }
    }
    let option = |name: &str| options.get(name).ok_or(format!("{name} is missing"));
    let servers = option("-servers")?.split(',').map(str::parse).collect::<Result<Vec<ServerAddr>, _>>()?;
    let connection = ConnectOptions::with_credentials_file(option("-creds")?)
        .await?
        .add_root_certificates(option("-ca")?.into())
        .retain_servers_order()
        .connect(servers)
        .await?;
    let (js, tag) = (&jetstream::new(connection), option("-tag")?);
    join_all(names.iter().map(|name| Client { js, name, tag }.run())).await;
    Ok(())
}
