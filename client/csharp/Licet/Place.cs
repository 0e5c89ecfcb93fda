using System;

namespace Licet
{
    /// <summary>A position in the queue.</summary>
    public sealed class Place
    {
        internal Place(Line line)
        {
            Position = (int)line.Number("position");
            Ahead = (int)line.Number("ahead");
            Message = line["message"];
            if (line["estimate"] != null)
            {
                Estimate = TimeSpan.FromSeconds(line.Number("estimate"));
            }
        }

        /// <summary>The position, starting at 1.</summary>
        public int Position { get; }

        /// <summary>The number of requests ahead of this one.</summary>
        public int Ahead { get; }

        /// <summary>The estimated wait, or null if it is unknown.</summary>
        public TimeSpan? Estimate { get; }

        /// <summary>A message to show instead of the position during an outage, or null.</summary>
        public string Message { get; }
    }
}
