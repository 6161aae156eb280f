// One frame of the picture of clients. labctl/web/pictures/client_view/frame.py describes the fields.

/** @typedef {{state: string, timeoutMs: number, leftS: number, endsMs: number}} Lease */

/**
 * @typedef {object} Client
 * @property {string} name
 * @property {"" | "new" | "running" | "waiting" | "sleeping" | "returned" | "crashed"} status
 * @property {number} session
 * @property {"" | "connected" | "disconnected" | "cut-off" | "lagging" | "closed"} link
 * @property {number} line
 * @property {string} lastCall
 * @property {{kind: string, value: string, isOutdated: boolean} | null} claim
 * @property {boolean} isHarmed
 * @property {number | null} server
 * @property {Lease | null} lease
 * @property {{path: string, change: string} | null} notice
 * @property {string} waitsFor
 * @property {boolean} isUnanswered
 * @property {number | null} staleOn
 * @property {string[]} faults
 * @property {{name: string, isPaused: boolean, lastLine: string, end?: string, code?: number, error?: string} | null} [program]
 * @property {{target: string, cutBy: string, release: string, look: string, kill?: string, start?: string} | null} [handle]
 * @property {boolean} [isOutside]
 */

/**
 * @typedef {object} Znode
 * @property {string} path
 * @property {"" | "created" | "changed" | "deleted" | "missing"} change
 * @property {string} data
 * @property {number} version
 * @property {string} owner
 * @property {number} place
 * @property {boolean} hasExpired
 * @property {number} [moreWatchers]
 */

/** @typedef {{client: string, path: string, onChildren: boolean, hasFired: boolean}} Watch */
/** @typedef {{server: number | null, readers: string[], znodes: Znode[], hasDiverged: boolean}} Copy */
/** @typedef {{token: string, writers: string[], overwritten: string}} Storage */

/**
 * @typedef {object} Frame
 * @property {Client[]} clients
 * @property {Znode[]} znodes
 * @property {Watch[]} watches
 * @property {Storage | null} storage
 * @property {string} actor
 * @property {number} line
 * @property {{client: string, path: string, outcome: string} | null} message
 * @property {Copy[]} copies
 * @property {number} moreClients
 * @property {number} moreNotified
 * @property {number} moreZnodes
 * @property {string[]} unrecorded
 */

/** In place of a path: the storage that fencing protects. */
export const STORAGE = "storage";

/** @type {Frame} */
export const EMPTY_FRAME = {
  clients: [], znodes: [], watches: [], storage: null, actor: "", line: 0, message: null,
  copies: [], moreClients: 0, moreNotified: 0, moreZnodes: 0, unrecorded: [],
};
