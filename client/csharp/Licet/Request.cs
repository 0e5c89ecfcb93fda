using System;
using System.Collections.Generic;
using System.Globalization;
using System.Text;

namespace Licet
{
    /// <summary>A request for a seat. Only the product is required.</summary>
    public sealed class Request
    {
        private const int LongestLine = 65536;

        /// <summary>Creates a request for a product.</summary>
        public Request(string product)
        {
            Product = product;
        }

        /// <summary>The product's name in your contracts.</summary>
        public string Product { get; }

        /// <summary>
        /// Your public key as a vendor, either as PEM or as just its base64 line. With it, only
        /// seats from contracts that you signed are accepted. Without it, any license server is
        /// trusted.
        /// </summary>
        public string VendorKey { get; set; }

        /// <summary>
        /// Your vendor name. If a connection file NAME.licet exists, it is used instead of
        /// default.licet.
        /// </summary>
        public string Vendor { get; set; }

        /// <summary>
        /// The path of a connection file, or a connection string that the user has pasted. By
        /// default, the standard locations are searched.
        /// </summary>
        public string Connection { get; set; }

        /// <summary>
        /// The license key that the buyer has typed. It replaces the connection's token.
        /// </summary>
        public string LicenseKey { get; set; }

        /// <summary>
        /// The path of licet-seat. By default, the library looks next to this assembly, next to the
        /// application, and in its macOS bundle.
        /// </summary>
        public string Program { get; set; }

        /// <summary>
        /// The expected SHA-256 digest of licet-seat, in hex. Separate several digests with spaces.
        /// </summary>
        public string Sha256 { get; set; }

        /// <summary>The pool. By default, the license server chooses one.</summary>
        public string Pool { get; set; }

        /// <summary>
        /// The name or number of one particular shared resource. By default, any free one is used.
        /// </summary>
        public string Seat { get; set; }

        /// <summary>
        /// A label for the job that appears in lists, such as the URL of its CI page.
        /// </summary>
        public string Job { get; set; }

        /// <summary>The values that the shared resources must have, each like "bus=can".</summary>
        public ICollection<string> Where { get; } = new List<string>();

        /// <summary>The user. The default is the login name.</summary>
        public string User { get; set; }

        /// <summary>The host. The default is this computer's host name.</summary>
        public string Client { get; set; }

        /// <summary>The project to connect to.</summary>
        public string Project { get; set; }

        /// <summary>The cost centre to charge.</summary>
        public string CostCentre { get; set; }

        /// <summary>The user's groups.</summary>
        public ICollection<string> Groups { get; } = new List<string>();

        /// <summary>
        /// The release date of your program, which the contract's update period must cover.
        /// </summary>
        public DateTime? Released { get; set; }

        /// <summary>The number of seats. The default is 1.</summary>
        public int? Count { get; set; }

        /// <summary>The lease time. The default is the pool's.</summary>
        public TimeSpan? Ttl { get; set; }

        /// <summary>
        /// Whether to wait in the queue if no seat is free. Borrowing and activating never wait.
        /// </summary>
        public bool Wait { get; set; }

        internal byte[] Encode(Call call)
        {
            CultureInfo plain = CultureInfo.InvariantCulture;
            var line = new StringBuilder(call.Verb);
            Put(line, "file", call.File);
            Put(line, "move_from", call.MoveFrom);
            Put(line, "product", Product);
            Put(line, "vendor_key", VendorKey);
            Put(line, "vendor", Vendor);
            Put(line, "connection", Connection);
            Put(line, "license_key", LicenseKey);
            Put(line, "pool", Pool);
            Put(line, "seat", Seat);
            Put(line, "job", Job);
            Put(line, "user", User);
            Put(line, "client", Client);
            Put(line, "project", Project);
            Put(line, "cost_centre", CostCentre);
            Put(line, "released", Released?.ToString("yyyy-MM-dd", plain));
            Put(line, "count", (call.Count ?? Count)?.ToString(plain));
            Put(line, "reservation", call.Reservation);
            Put(line, "request_id", call.RequestId);
            Put(line, "ttl", Ttl?.TotalSeconds.ToString("F0", plain));
            Put(line, "days", call.Days?.ToString(plain));
            Put(line, "wait", Wait && call.Verb == "take" ? "1" : null);
            foreach (string group in Groups)
            {
                Put(line, "group", group);
            }

            foreach (string condition in Where)
            {
                Put(line, "where", condition ?? string.Empty);
            }

            byte[] bytes = Encoding.UTF8.GetBytes(line.Append('\n').ToString());
            if (bytes.Length > LongestLine)
            {
                throw new LicetException("bad_request", "The request is longer than 65,536 bytes.",
                    "Correct the request; nothing was sent.");
            }

            return bytes;
        }

        private static void Put(StringBuilder line, string name, string value)
        {
            if (value == null)
            {
                return;
            }

            line.Append('\t').Append(name).Append('=');
            foreach (char c in value)
            {
                if (c < ' ' || c == '%')
                {
                    line.Append(Uri.HexEscape(c));
                }
                else
                {
                    line.Append(c);
                }
            }
        }
    }
}
