using System;
using System.Collections.Generic;
using System.Globalization;
using System.Linq;

namespace Licet
{
    /// <summary>A line that licet-seat wrote.</summary>
    internal sealed class Line
    {
        private readonly Dictionary<string, string> fields = new Dictionary<string, string>();

        public Line(string text)
        {
            string[] parts = text.Split('\t');
            Word = parts[0];
            for (int i = 1; i < parts.Length; i++)
            {
                string[] pair = parts[i].Split(new[] { '=' }, 2);
                fields[Uri.UnescapeDataString(pair[0])] =
                    pair.Length == 2 ? Uri.UnescapeDataString(pair[1]) : string.Empty;
            }
        }

        public string Word { get; }

        public string this[string name]
        {
            get
            {
                string value;
                return fields.TryGetValue(name, out value) ? value : null;
            }
        }

        /// <summary>The fields that begin with a prefix, under the rest of their names.</summary>
        public IReadOnlyDictionary<string, string> Under(string prefix)
        {
            return fields
                .Where(field => field.Key.StartsWith(prefix, StringComparison.Ordinal))
                .ToDictionary(field => field.Key.Substring(prefix.Length), field => field.Value);
        }

        public DateTimeOffset? Moment(string name)
        {
            DateTimeOffset moment;
            bool given = DateTimeOffset.TryParse(
                this[name], CultureInfo.InvariantCulture, DateTimeStyles.None, out moment);
            return given ? moment : (DateTimeOffset?)null;
        }

        public long Number(string name)
        {
            long n;
            return long.TryParse(this[name], NumberStyles.None, CultureInfo.InvariantCulture, out n)
                ? n
                : 0;
        }
    }
}
