using System;

namespace Licet
{
    /// <summary>What a method of the library adds to the application's request.</summary>
    internal sealed class Call
    {
        public Call(string verb)
        {
            Verb = verb;
        }

        public string Verb { get; }

        public int? Days { get; set; }

        public string File { get; set; }

        public string MoveFrom { get; set; }

        public int? Count { get; set; }

        public string Reservation { get; set; }

        public string RequestId { get; set; }

        /// <summary>Rewords the error with which every release rejects an unknown word.</summary>
        public LicetException ExplainTooOld(LicetException failure)
        {
            if (failure.Code != "bad_request" ||
                failure.Message.IndexOf(": \"" + Verb + "\" is n", StringComparison.Ordinal) < 0)
            {
                return failure;
            }

            return new LicetException("unsupported",
                "The license helper licet-seat is too old for this call.",
                "Install the licet-seat that came with the application.");
        }
    }
}
