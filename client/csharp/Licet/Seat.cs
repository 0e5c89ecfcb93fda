using System;
using System.Collections.Generic;
using System.Threading;
using System.Threading.Tasks;

namespace Licet
{
    /// <summary>
    /// A seat that renews itself until it is disposed of. It is thread-safe. The library runs the
    /// helper program licet-seat as a child process, which talks to the license server and renews
    /// the seat. Ship licet-seat next to your program.
    /// </summary>
    public sealed class Seat : IDisposable
    {
        private readonly Child child;

        // It guards the fields below it.
        private readonly object gate = new object();
        private EventHandler<string> notice;
        private string unheard;
        private EventHandler<LicetException> lost;
        private LicetException told;

        private Seat(Child granted)
        {
            child = granted;
            new Thread(Watch) { IsBackground = true, Name = "licet events" }.Start();
        }

        /// <summary>
        /// Occurs when the seat is lost. Events are raised on the seat's own thread. If you add a
        /// handler while the seat is lost, it is called immediately.
        /// </summary>
        public event EventHandler<LicetException> Lost
        {
            add
            {
                LicetException missed;
                lock (gate)
                {
                    lost += value;
                    missed = told;
                }

                if (missed != null)
                {
                    value?.Invoke(this, missed);
                }
            }

            remove
            {
                lock (gate)
                {
                    lost -= value;
                }
            }
        }

        /// <summary>Occurs when a lost seat is held again.</summary>
        public event EventHandler Regained;

        /// <summary>
        /// Occurs when the seat is idle. It will be released after the given time, unless you call
        /// <see cref="ReportActivity"/>.
        /// </summary>
        public event EventHandler<TimeSpan> Idle;

        /// <summary>
        /// Occurs with a message to show to the user: a network outage has begun or is over, or the
        /// seat or its license is about to expire. Without a handler, the message is written to
        /// standard error, and the first handler that you add immediately receives the latest
        /// message.
        /// </summary>
        public event EventHandler<string> Notice
        {
            add
            {
                string missed;
                lock (gate)
                {
                    notice += value;
                    missed = unheard;
                    unheard = null;
                }

                if (missed != null)
                {
                    value?.Invoke(this, missed);
                }
            }

            remove
            {
                lock (gate)
                {
                    notice -= value;
                }
            }
        }

        /// <summary>
        /// Pass this as the number of days to borrow a seat for as long as the pool and the
        /// contract allow.
        /// </summary>
        public static int Longest => 3650;

        /// <summary>
        /// Whether the seat may be used now. It normally returns immediately, but waits up to two
        /// seconds if a confirmation from licet-seat is overdue, for example after the computer has
        /// slept.
        /// </summary>
        public bool IsHeld => child.Verdict() == null;

        /// <summary>The contract's custom values, such as the product's edition.</summary>
        public IReadOnlyDictionary<string, string> Values => child.Grant.Under("value.");

        /// <summary>
        /// The seat's shared resources, such as test rigs, or none for a vendor's seat. They never
        /// change. If the seat is lost, dispose of it once you have stopped using them.
        /// </summary>
        public IReadOnlyList<Resource> Resources => Resource.AllIn(child.Grant);

        /// <summary>The pool that the seat comes from.</summary>
        public string Pool => child.Grant["pool"];

        /// <summary>When the borrowed seat expires, or null if it is not borrowed.</summary>
        public DateTimeOffset? BorrowedUntil => child.Grant.Moment("expires");

        /// <summary>Whether the seat belongs to a trial.</summary>
        public bool IsTrial => child.Grant["trial"] != null;

        /// <summary>
        /// When the seat's contract or pool expires, or null if no expiry is known.
        /// </summary>
        public DateTimeOffset? ContractEnds => child.Grant.Moment("contract_ends");

        /// <summary>
        /// During a network outage, the time until which the seat stays valid. Otherwise null.
        /// </summary>
        public DateTimeOffset? CutUntil => child.Grant.Moment("cut_until");

        /// <summary>Checks out a seat, or uses a borrowed one.</summary>
        /// <param name="request">The seat to check out.</param>
        /// <param name="progress">Receives each new position in the queue.</param>
        /// <param name="cancellation">Cancels the wait and leaves the queue.</param>
        /// <exception cref="LicetException">No seat could be checked out.</exception>
        public static Seat Take(Request request, IProgress<Place> progress = null,
            CancellationToken cancellation = default(CancellationToken))
        {
            return new Seat(Child.Ask(new Call("take"), request, progress, cancellation));
        }

        /// <summary>The asynchronous version of <see cref="Take"/>.</summary>
        public static Task<Seat> TakeAsync(Request request, IProgress<Place> progress = null,
            CancellationToken cancellation = default(CancellationToken))
        {
            return Task.Factory.StartNew(() => Take(request, progress, cancellation),
                cancellation, TaskCreationOptions.LongRunning, TaskScheduler.Default);
        }

        /// <summary>
        /// Borrows a seat for the given number of days, during which <see cref="Take"/> works
        /// offline.
        /// </summary>
        /// <returns>When the borrowed seat expires.</returns>
        public static DateTimeOffset Borrow(Request request, int days)
        {
            return Perform(new Call("borrow") { Days = days }, request).Value;
        }

        /// <summary>Returns a borrowed or activated seat before it expires.</summary>
        public static void ReturnBorrow(Request request) => Perform(new Call("return"), request);

        /// <summary>
        /// Activates this machine, and holds its seat. Only the first call needs the license
        /// server. Later ones return at once with the stored seat, which is then extended in the
        /// background. Disposing of the seat leaves the machine activated.
        /// </summary>
        /// <exception cref="LicetException">The machine could not be activated.</exception>
        public static Seat Activate(Request request,
            CancellationToken cancellation = default(CancellationToken))
        {
            return new Seat(Child.Ask(new Call("activate"), request, null, cancellation));
        }

        /// <summary>The asynchronous version of <see cref="Activate"/>.</summary>
        public static Task<Seat> ActivateAsync(Request request,
            CancellationToken cancellation = default(CancellationToken))
        {
            return Task.Factory.StartNew(() => Activate(request, cancellation),
                cancellation, TaskCreationOptions.LongRunning, TaskScheduler.Default);
        }

        /// <summary>
        /// Moves the user's activated seat here from the machine with the given host name, which
        /// may be null if the user has only one. Call <see cref="Activate"/> afterwards.
        /// </summary>
        /// <returns>When the seat expires.</returns>
        public static DateTimeOffset Move(Request request, string from = null) =>
            Perform(new Call("move") { MoveFrom = from }, request).Value;

        /// <summary>
        /// Writes a request file, to activate a computer without a network or to extend its period.
        /// On a connected machine, <c>licet-seat borrow --for FILE --out RESPONSE</c> writes the
        /// response. With moveFrom, the user's seat moves here from the machine of that name.
        /// </summary>
        public static void WriteRequest(Request request, string file, string moveFrom = null) =>
            Perform(new Call("write_request") { File = file, MoveFrom = moveFrom }, request);

        /// <summary>
        /// Stores the seat in a response file. Call <see cref="Activate"/> afterwards.
        /// </summary>
        /// <returns>When the seat expires.</returns>
        public static DateTimeOffset LoadResponse(Request request, string file) =>
            Perform(new Call("load_response") { File = file }, request).Value;

        /// <summary>
        /// Gives up this machine's seat, and writes the file for <c>licet-seat return --for</c>.
        /// </summary>
        public static void WriteReturn(Request request, string file) =>
            Perform(new Call("write_return") { File = file }, request);

        /// <summary>Throws <see cref="LicetException"/> unless the seat is held.</summary>
        public void Check()
        {
            LicetException loss = child.Verdict();
            if (loss != null)
            {
                throw loss;
            }
        }

        /// <summary>
        /// Reports user activity, so that the seat is not released as idle. It is cheap enough to
        /// call on every key press.
        /// </summary>
        public void ReportActivity() => child.ReportActivity();

        /// <summary>
        /// Releases the seat, which takes at most five seconds. Further calls do nothing.
        /// </summary>
        public void Dispose() => child.Dispose();

        // Makes a request that holds no seat, and returns the expiry time if it has borrowed one.
        private static DateTimeOffset? Perform(Call call, Request request)
        {
            using (Child done = Child.Ask(call, request, null, CancellationToken.None))
            {
                return done.Grant.Moment("expires");
            }
        }

        private void Watch()
        {
            for (bool ended = false; !ended;)
            {
                long idleIn = child.AwaitNews();
                string message = child.TakeNotice();
                ended = child.Ended;
                LicetException loss = child.Verdict();
                if (child.Closed)
                {
                    return;
                }

                bool changed;
                EventHandler<LicetException> handlers;
                lock (gate)
                {
                    changed = loss?.IsTemporary != told?.IsTemporary;
                    told = loss;
                    handlers = lost;
                }

                if (changed && loss != null)
                {
                    handlers?.Invoke(this, loss);
                }
                else if (changed)
                {
                    Regained?.Invoke(this, EventArgs.Empty);
                }

                if (idleIn > 0 && loss == null)
                {
                    Idle?.Invoke(this, TimeSpan.FromSeconds(idleIn));
                }

                if (message != null && loss == null)
                {
                    Tell(message);
                }
            }
        }

        private void Tell(string message)
        {
            EventHandler<string> handlers;
            lock (gate)
            {
                handlers = notice;
                unheard = handlers == null ? message : null;
            }

            if (handlers == null)
            {
                Console.Error.WriteLine(message);
            }
            else
            {
                handlers(this, message);
            }
        }
    }
}
