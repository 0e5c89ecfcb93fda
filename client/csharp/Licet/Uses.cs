using System;
using System.Threading;

namespace Licet
{
    /// <summary>Spends the uses of a counted product, and has its balance afterwards.</summary>
    public sealed class Uses
    {
        private readonly Line line;

        private Uses(Line answer)
        {
            line = answer;
        }

        /// <summary>The uses that are left, without the overdraft.</summary>
        public long Left => line.Number("left");

        /// <summary>The further uses that the overdraft allows.</summary>
        public long OverdraftLeft => line.Number("overdraft_left");

        /// <summary>The uses that were spent.</summary>
        public long Used => line.Number("used");

        /// <summary>The spent uses that came from the overdraft.</summary>
        public long Overage => line.Number("overage");

        /// <summary>The uses that wait to be settled.</summary>
        public long Reserved => line.Number("reserved");

        /// <summary>When further uses arrive, if any will.</summary>
        public DateTimeOffset? Returns => line.Moment("returns");

        /// <summary>After <see cref="Reserve"/>, the secret to pass to <see cref="Settle"/>.</summary>
        public string Reservation => line["reservation"];

        /// <summary>
        /// Spends uses, all or none. After the error outcome_unknown, they may have been counted.
        /// Repeat the call with <see cref="LicetException.RequestId"/>, which never counts twice.
        /// </summary>
        public static Uses Use(Request request, int count, string requestId = null) =>
            Perform(new Call("use") { Count = count, RequestId = requestId }, request);

        /// <summary>
        /// Sets uses aside for the request's Ttl, by default for an hour. Call Settle afterwards.
        /// </summary>
        public static Uses Reserve(Request request, int count, string requestId = null) =>
            Perform(new Call("reserve") { Count = count, RequestId = requestId }, request);

        /// <summary>
        /// Spends some of the reserved uses, and releases the others. Failed work settles 0.
        /// </summary>
        public static Uses Settle(
            Request request, string reservation, int count, string requestId = null) =>
            Perform(
                new Call("settle") { Count = count, Reservation = reservation, RequestId = requestId },
                request);

        /// <summary>
        /// Reads the balance, to show it to the user. It is not verified, so decide nothing by it.
        /// </summary>
        public static Uses Balance(Request request) => Perform(new Call("balance"), request);

        private static Uses Perform(Call call, Request request)
        {
            try
            {
                using (Child done = Child.Ask(call, request, null, CancellationToken.None))
                {
                    return new Uses(done.Grant);
                }
            }
            catch (LicetException e)
            {
                if (e.Code != "program_ended" || call.Count == null)
                {
                    throw;
                }

                throw new LicetException("outcome_unknown",
                    "licet-seat has exited, so the uses may have been counted.",
                    "Check the balance before you ask again.");
            }
        }
    }
}
