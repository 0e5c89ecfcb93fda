using System;

namespace Licet
{
    /// <summary>
    /// Describes why a call failed or a seat was lost. Use <see cref="Code"/> in your program's
    /// logic, and show the message and <see cref="Advice"/> to the user.
    /// </summary>
    public sealed class LicetException : Exception
    {
        internal LicetException(string code, string message, string advice, bool temporary = false)
            : base(message)
        {
            Code = code;
            Advice = advice;
            IsTemporary = temporary;
        }

        /// <summary>A stable error code, such as <c>pool_full</c>.</summary>
        public string Code { get; }

        /// <summary>What the user can do about the error.</summary>
        public string Advice { get; }

        /// <summary>
        /// Whether the loss is temporary, and licet keeps trying to get the seat back.
        /// </summary>
        public bool IsTemporary { get; }

        /// <summary>
        /// After outcome_unknown, the id with which you can repeat a call about uses, if it is known.
        /// </summary>
        public string RequestId { get; internal set; }
    }
}
