// The data that Python sends. labctl/web/pictures/entries.py and frames.py produce it.
/** @import {Frame} from "./client-frame.js" */

/** @typedef {"servers" | "clients"} Subject What the picture shows. */
/** @typedef {string[]} Translated English and Chinese; one string if they are equal. */

/**
 * @typedef {object} Block One write.
 * @property {string} zxid
 * @property {string} path
 * @property {string} label
 * @property {number} epoch
 * @property {boolean} safe A majority has had it on disk.
 * @property {boolean} [unlogged] This server has it in memory only.
 */

/**
 * @typedef {object} Server
 * @property {string} state LEADING, FOLLOWING, LOOKING, OBSERVING, STANDALONE, STARTING, PAUSED or DOWN.
 * @property {string} phase
 * @property {number | null} leader The server that it follows, or itself.
 * @property {number} epoch
 * @property {boolean} serving
 * @property {boolean} [established] It leads an epoch, and is not only elected. Released sites saved scenes without it.
 * @property {boolean} [unstarted] It is down, and has never run.
 * @property {string} zxid The last one in its log.
 * @property {number | null} vote
 */

/**
 * @typedef {object} Fault
 * @property {string} id
 * @property {string} kind
 * @property {number[]} nodes
 * @property {number[][]} links Pairs of sender and receiver.
 * @property {string} detail
 */

/**
 * @typedef {object} Receipt What a client knows about one of its requests.
 * @property {string} [client] Its name or number; none without a session.
 * @property {number | null} [node] The server that it asked.
 * @property {string} label
 * @property {string} path
 * @property {"waiting" | "ok" | "read" | "missing" | "unknown" | "unrecorded" | "error" | "refused" | "lost" | "stale" | "diverged"} status
 * @property {number} epoch
 */

/**
 * @typedef {object} Alarm What must not look healthy, such as a lost write.
 * @property {"lost" | "same-epoch" | "two-leaders" | "deposed" | "stale" | "diverged" | "hole"} kind
 * @property {Translated} what
 * @property {Translated} why
 * @property {number[]} nodes
 * @property {Block[]} missing From these servers. If they have diverged, they hold other writes with the same zxids.
 * @property {boolean} late The missing writes are not lost, and may still arrive.
 */

/** @typedef {Partial<Record<"committed" | "doomed" | "logged" | "cut", number[][]>> & {snapshot?: number}} Log */

/**
 * @typedef {object} Timer A timeout that a stalled ensemble waits for.
 * @property {number} node The server that waits.
 * @property {number} since Milliseconds since 1970.
 * @property {number} limit syncLimit × tickTime, in milliseconds.
 */

/**
 * @typedef {object} Side Servers that no link joins to the others.
 * @property {number[]} nodes
 * @property {number} have Its running voters.
 * @property {number} stopped Its other voters.
 * @property {boolean} quorum
 * @property {boolean} whole No link within it is cut.
 * @property {boolean} weighted A quorum is counted by groups, and is not simply a majority.
 * @property {boolean} [isUncounted] The picture keeps its verdict secret.
 */

/**
 * @typedef {object} Scene The cluster at one moment.
 * @property {boolean} quorum A write would commit.
 * @property {boolean} [stalled] Servers accept writes that cannot commit. Released sites saved scenes without these three.
 * @property {Translated | null} [waiting] What the ensemble waits for.
 * @property {Timer[]} [timers]
 * @property {number} voters
 * @property {number} need
 * @property {number} have
 * @property {number | null} leader
 * @property {number} epoch
 * @property {Fault[]} faults
 * @property {Side[]} sides None while the network is whole.
 * @property {Receipt[]} receipts
 * @property {Alarm | null} alarm
 * @property {number[]} removed Servers that are members no longer.
 * @property {{write?: string, saved: number[], voted: number[]} | null} majorities Without a write: the old and the new voters.
 * @property {Record<number, number>} marks Session records that decide an election.
 * @property {Record<number, Server>} servers
 * @property {Record<number, Block[]>} blocks
 * @property {Record<number, Record<number, string>>} votes
 * @property {Record<number, Log>} logs
 * @property {Frame & {names: Record<string, string>}} clients `names`: of the named clients, by session id.
 */

/**
 * @typedef {object} Message
 * @property {number} number
 * @property {string} kind
 * @property {string} purpose election, sync, broadcast or client.
 * @property {number} source
 * @property {number | null} target Null while the receiver is unknown.
 * @property {number} sent The number of an entry, like `arrived` and `lost`.
 * @property {number} [arrived]
 * @property {number} [lost]
 * @property {string} contents
 * @property {Block[]} [blocks]
 * @property {"missing" | "error"} [failure] Of the request that a reply answers.
 */

/** @typedef {{what: Translated, why?: Translated | null, purpose?: string, routine?: boolean, silence?: number[]}} Caption `silence`: who timed out, waiting for whom. */
/** @typedef {Caption & {node: number | null, src: string, event: string, depth?: number}} Line */

/**
 * @typedef {object} Entry One recorded event.
 * @property {number} ms
 * @property {Partial<Scene>} [changes]
 * @property {number} [cause]
 * @property {Line} [line] Its narration.
 * @property {Caption} [caption] Present at a turning point.
 * @property {Caption & {series?: string}} [clientCaption] The same for the picture of clients. It replaces the last one, if that is of the same series.
 * @property {(Partial<Message> & {number: number})[]} [messages] New ones, and how earlier ones ended.
 */

/**
 * @typedef {object} Recording A scene, and the entries that follow it.
 * @property {number[]} voters
 * @property {number[]} observers
 * @property {number} [before] The number of entries that are left out at the start.
 * @property {Partial<Scene>} [scene]
 * @property {Message[]} [messages] In flight at the start.
 * @property {Entry[]} [entries]
 */

/** @typedef {{id: string, from: number, to: number, type: string, first: boolean}} HeldMessage */
/** @typedef {{stepping: boolean, messages: HeldMessage[]}} Stepping What step mode holds back. */

export {};
