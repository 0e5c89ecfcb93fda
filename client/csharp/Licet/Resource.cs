using System.Collections.Generic;
using System.Globalization;
using System.Linq;

namespace Licet
{
    /// <summary>A shared resource, such as a test rig.</summary>
    public sealed class Resource
    {
        private Resource(Line line, string prefix)
        {
            Number = (int)line.Number(prefix + "number");
            Name = line[prefix + "name"];
            Values = line.Under(prefix + "value.");
        }

        /// <summary>The resource's number in its pool.</summary>
        public int Number { get; }

        /// <summary>The resource's name, or its number if it has none.</summary>
        public string Name { get; }

        /// <summary>
        /// The values that the operator has attached to the resource, such as its address.
        /// </summary>
        public IReadOnlyDictionary<string, string> Values { get; }

        internal static IReadOnlyList<Resource> AllIn(Line line)
        {
            return Enumerable.Range(0, int.MaxValue)
                .Select(i => "resource." + i.ToString(CultureInfo.InvariantCulture) + ".")
                .TakeWhile(prefix => line[prefix + "number"] != null)
                .Select(prefix => new Resource(line, prefix))
                .ToList();
        }
    }
}
