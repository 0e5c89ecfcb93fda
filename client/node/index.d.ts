/**
 * The client library for licet, a floating-license server. In Electron, use it in the main process.
 *
 * The package includes the helper program licet-seat. It runs as a child process, talks to the
 * license server and renews the seat, even while your event loop is busy.
 *
 * All calls reject with a LicetError.
 */

/** Describes a request for a seat. All fields are optional. */
export interface Request {
  /**
   * Your public key as a vendor, either as PEM or as just its base64 line. With it, only seats from
   * contracts that you signed are accepted. Without it, any license server is trusted.
   * If the property is present, it must have a key: `undefined` is rejected.
   */
  vendorKey?: string | readonly string[];
  /** Your vendor name. If a connection file NAME.licet exists, it is used instead of default.licet. */
  vendor?: string;
  /** The path of a connection file, or a connection string. By default, the standard locations are searched. */
  connection?: string;
  /** The license key that the buyer has typed. It replaces the connection's token. */
  licenseKey?: string;
  /** The path of licet-seat. By default, it is found in this package or among the application's files. */
  program?: string;
  /** The expected SHA-256 digest of licet-seat, in hex. Separate several digests with spaces. */
  sha256?: string;
  /** The pool. By default, the license server chooses one. */
  pool?: string;
  /** The name or number of one particular shared resource. By default, any free one is used. */
  seat?: string | number;
  /** The values that the shared resources must have, such as { bus: ["can", "wifi"] }. */
  where?: Readonly<Record<string, string | readonly string[]>>;
  /** A label for the job that appears in lists, such as the URL of its CI page. */
  job?: string;
  /** The user. The default is the login name. */
  user?: string;
  /** The host. The default is this computer's host name. */
  client?: string;
  /** The project to connect to. */
  project?: string;
  /** The cost centre to charge. */
  costCentre?: string;
  /** The user's groups. */
  groups?: readonly string[];
  /** The release date of your program, such as "2026-09-01", which the contract's update period must cover. */
  released?: Date | string;
  /** The number of seats. The default is 1. */
  count?: number;
  /** The lease time in seconds. The default is the pool's. */
  ttl?: number;
}

/** A request for a seat that you hold. An exception in a callback is an uncaught exception, as in a timer. */
export interface HoldRequest extends Request {
  /** Stops asking for the seat, with the code "cancelled". It has no effect once you have the seat. */
  signal?: AbortSignal;
  /** The seat is lost. If the error is temporary, licet keeps trying to get it back. */
  onLost?: (error: LicetError) => void;
  /** The seat is held again. */
  onRegained?: () => void;
  /** The seat will be released as idle after so many seconds, unless you call Seat.active. */
  onIdle?: (seconds: number) => void;
  /** A message for the user, about a network outage or an expiry. By default, it goes to standard error. */
  onNotice?: (message: string) => void;
}

/** A request that may wait for its seat. */
export interface SeatRequest extends HoldRequest {
  /** Join the queue if no seat is free. To limit the wait, pass AbortSignal.timeout(ms) as the signal. */
  wait?: boolean;
  /** Receives each new position in the queue. If it throws, the wait ends with that exception. */
  onWait?: (place: Place) => void;
}

/** A request that can take a seat from another of the user's machines. */
export interface MoveRequest extends Request {
  /** The host name of the machine that gives up its seat. */
  moveFrom?: string;
}

/** A position in the queue. */
export interface Place {
  /** Starts at 1. */
  position: number;
  /** The number of requests ahead of this one. */
  ahead: number;
  /** The estimated wait in seconds, if it is known. */
  estimate?: number;
  /** Set if an outage delays the request. Show it instead of the position, which is not known then. */
  message?: string;
}

/** A shared resource, such as a test rig. */
export interface Resource {
  /** Its number in its pool. */
  number: number;
  /** Its name, or its number if it has none. */
  name: string;
  /** What the operator has attached to it, such as its address. */
  values: Record<string, string>;
}

/** Says why a call failed or a seat was lost. Decide by the code, and show the message and the advice to the user. */
export class LicetError extends Error {
  constructor(code: string, message: string, advice: string, temporary?: boolean);
  readonly code: string;
  readonly advice: string;
  /** True if the loss is temporary, and licet keeps trying to get the seat back. */
  readonly temporary: boolean;
  /** After outcome_unknown, the id with which you can repeat a call about uses. */
  readonly requestId: string | undefined;
}

/** A seat that renews itself until you close it or your process ends. It doesn't keep the process running. */
export interface Seat {
  /** Whether the seat may be used now. After sleep or a long computation, it is false until check has settled. */
  readonly held: boolean;
  /** Rejects unless the seat is held. If a confirmation from licet-seat is overdue, it waits up to two seconds. */
  check(): Promise<void>;
  /** Reports user activity, so that the seat is not released as idle. You can call it on every key press. */
  active(): void;
  /** Releases the seat, which takes at most five seconds. It never rejects, and you can call it again. */
  close(): Promise<void>;
  /** The pool that the seat comes from. */
  readonly pool: string;
  /** The contract's custom values, such as the product's edition. */
  readonly values: Record<string, string>;
  /** The seat's shared resources, which never change. If the seat is lost, close it once you no longer use them. */
  readonly resources: Resource[];
  /** Whether the seat belongs to a trial. */
  readonly trial: boolean;
  /** When the seat's contract or pool expires, if it does. */
  readonly contractEnds: Date | undefined;
  /** When the seat expires, if it is borrowed. */
  readonly borrowedUntil: Date | undefined;
  /** During a network outage, the time until which the seat stays valid. */
  readonly cutUntil: Date | undefined;
}

/** Pass this as the days to borrow a seat for as long as the pool and the contract allow. */
export const LONGEST: number;

/** Checks out a seat, or uses a borrowed one. */
export function seat(product: string, request?: SeatRequest): Promise<Seat>;

/**
 * Activates this machine, and holds its seat. Only the first call needs the license server. Later ones use the stored
 * seat, which is then extended in the background. Closing the seat leaves the machine activated.
 */
export function activate(product: string, request?: HoldRequest): Promise<Seat>;

/** Borrows a seat, so that the function seat works offline. Resolves to the expiry time. */
export function borrow(product: string, days: number, request?: Request): Promise<Date>;

/** Returns a borrowed or activated seat before it expires. */
export function returnBorrow(product: string, request?: Request): Promise<void>;

/**
 * Moves the user's activated seat to this machine, and resolves to the expiry time. You can omit moveFrom if the user
 * has only one other machine. Call activate afterwards.
 */
export function move(product: string, request?: MoveRequest): Promise<Date>;

/**
 * Writes a request file, to activate a computer without a network or to extend its period. On a connected machine,
 * `licet-seat borrow --for FILE --out RESPONSE` writes the response.
 */
export function writeRequest(product: string, file: string, request?: MoveRequest): Promise<void>;

/** Stores the seat in a response file, and resolves to the expiry time. Call activate afterwards. */
export function loadResponse(product: string, file: string, request?: Request): Promise<Date>;

/** Gives up this machine's seat, and writes the file for `licet-seat return --for FILE`. */
export function writeReturn(product: string, file: string, request?: Request): Promise<void>;

/** A request that spends, reserves or settles uses. */
export interface UseRequest extends Request {
  /** Repeats the call whose error had this requestId. That never counts twice. */
  requestId?: string;
}

/** The balance of a counted product after a call. */
export interface Uses {
  /** The uses that are left, without the overdraft. */
  left: number;
  /** The further uses that the overdraft allows. */
  overdraftLeft: number;
  /** The uses that were spent. */
  used: number;
  /** The spent uses that came from the overdraft. */
  overage: number;
  /** The uses that wait to be settled. */
  reserved: number;
  /** When further uses arrive, if any will. */
  returns: Date | undefined;
  /** After reserve, the secret to pass to settle. */
  reservation: string;
}

/** Spends uses of a counted product, all or none. After the error outcome_unknown, they may have been counted. */
export function use(product: string, count: number, request?: UseRequest): Promise<Uses>;

/** Sets uses aside for the request's ttl, by default for an hour. Call settle afterwards. */
export function reserve(product: string, count: number, request?: UseRequest): Promise<Uses>;

/** Spends some of the reserved uses, and releases the others. Failed work settles 0. */
export function settle(product: string, reservation: string, count: number, request?: UseRequest): Promise<Uses>;

/** Reads the balance, to show it to the user. It is not verified, so decide nothing by it. */
export function balance(product: string, request?: Request): Promise<Uses>;
