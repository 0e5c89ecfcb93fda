using System;
using System.Collections.Generic;
using System.Linq;
using System.Threading;
using System.Threading.Tasks;

namespace Licet
{
    /// <summary>
    /// A seat that renews itself until it is disposed of. Any thread may use it. The program
    /// licet-seat, which you ship beside yours, runs as a child process and does the talking.
    /// </summary>
    public sealed class Seat : IDisposable
    {
        private const string ValuePrefix = "value.";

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
        /// The seat is lost. Events come on the seat's own thread; but a handler that you add while
        /// the seat is lost is called at once.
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

        /// <summary>A lost seat is held again.</summary>
        public event EventHandler Regained;

        /// <summary>The seat is taken back after this time, unless you report activity.</summary>
        public event EventHandler<TimeSpan> Idle;

        /// <summary>
        /// A sentence for the user: the site is cut off, the seat will soon end, or all is well
        /// again. Without a handler, it goes to standard error, and the first handler that you add
        /// gets the latest one at once.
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

        /// <summary>As the days of a borrow: as many as the pool and the contract allow.</summary>
        public static int Longest => 3650;

        /// <summary>
        /// Whether the seat may be used now. It answers at once, except that it waits up to two
        /// seconds for a confirmation that is overdue, as after a sleep.
        /// </summary>
        public bool IsHeld => child.Verdict() == null;

        /// <summary>The vendor's values from the contract.</summary>
        public IReadOnlyDictionary<string, string> Values => child.Grant.Fields
            .Where(field => field.Key.StartsWith(ValuePrefix, StringComparison.Ordinal))
            .ToDictionary(field => field.Key.Substring(ValuePrefix.Length), field => field.Value);

        /// <summary>The pool that the seat comes from.</summary>
        public string Pool => child.Grant["pool"];

        /// <summary>When the borrow ends, if the seat is borrowed.</summary>
        public DateTimeOffset? BorrowedUntil => child.Grant.Moment("expires");

        /// <summary>Whether the seat is a trial's.</summary>
        public bool IsTrial => child.Grant["trial"] != null;

        /// <summary>When the seat's contract or pool ends, if an end is known.</summary>
        public DateTimeOffset? ContractEnds => child.Grant.Moment("contract_ends");

        /// <summary>Until when the seat lasts, if its site is cut off.</summary>
        public DateTimeOffset? CutUntil => child.Grant.Moment("cut_until");

        /// <summary>Takes a seat, or uses a borrowed one.</summary>
        /// <param name="request">What to ask for.</param>
        /// <param name="progress">Gets each new place in the queue.</param>
        /// <param name="cancellation">Leaves the queue.</param>
        /// <exception cref="LicetException">There is no seat.</exception>
        public static Seat Take(Request request, IProgress<Place> progress = null,
            CancellationToken cancellation = default(CancellationToken))
        {
            return new Seat(Child.Ask("take", request, null, progress, cancellation));
        }

        /// <summary>Does what <see cref="Take"/> does, without blocking the caller.</summary>
        public static Task<Seat> TakeAsync(Request request, IProgress<Place> progress = null,
            CancellationToken cancellation = default(CancellationToken))
        {
            return Task.Factory.StartNew(() => Take(request, progress, cancellation),
                cancellation, TaskCreationOptions.LongRunning, TaskScheduler.Default);
        }

        /// <summary>Borrows a seat, so that <see cref="Take"/> needs no network.</summary>
        /// <returns>The end of the borrow.</returns>
        public static DateTimeOffset Borrow(Request request, int days)
        {
            using (Child done = Child.Ask("borrow", request, days, null, CancellationToken.None))
            {
                return done.Grant.Moment("expires").Value;
            }
        }

        /// <summary>Gives a borrowed seat back early.</summary>
        public static void ReturnBorrow(Request request)
        {
            Child.Ask("return", request, null, null, CancellationToken.None).Dispose();
        }

        /// <summary>Throws <see cref="LicetException"/> unless the seat is held.</summary>
        public void Check()
        {
            LicetException loss = child.Verdict();
            if (loss != null)
            {
                throw loss;
            }
        }

        /// <summary>Says that the user did something. Call it as often as you like.</summary>
        public void ReportActivity() => child.ReportActivity();

        /// <summary>Returns the seat, within five seconds. Further calls do nothing.</summary>
        public void Dispose() => child.Dispose();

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
