using System;
using System.Collections.Generic;
using System.ComponentModel;
using System.Diagnostics;
using System.IO;
using System.Linq;
using System.Security.Cryptography;
using System.Text;

namespace Licet
{
    /// <summary>Starts licet-seat, if it is the expected one.</summary>
    internal static class Launcher
    {
        public static Process Start(Request request)
        {
            string name = Path.DirectorySeparatorChar == '\\' ? "licet-seat.exe" : "licet-seat";
            string path = Path.GetFullPath(request.Program ?? Find(name));
            try
            {
                if (request.Sha256 != null &&
                    request.Sha256.IndexOf(Digest(path), StringComparison.OrdinalIgnoreCase) < 0)
                {
                    throw Unusable(
                        "wrong_program", path, "it is not the file that the vendor shipped");
                }

                return Process.Start(new ProcessStartInfo(path, "keep 1")
                {
                    UseShellExecute = false,
                    CreateNoWindow = true,
                    RedirectStandardInput = true,
                    RedirectStandardOutput = true,
                    RedirectStandardError = true,
                    StandardOutputEncoding = Encoding.UTF8,
                });
            }
            catch (Exception e) when (
                e is Win32Exception || e is IOException || e is UnauthorizedAccessException)
            {
                throw Unusable(
                    "no_program", path, File.Exists(path) ? e.Message : "there is no such file");
            }
        }

        // It looks beside this assembly, which may be a plug-in's, and then beside the application.
        private static string Find(string name)
        {
            // An assembly that is no file of its own has no location.
            string own = typeof(Launcher).Assembly.Location;
            string host = AppContext.BaseDirectory;
            string beside = own.Length > 0 ? Path.GetDirectoryName(own) : host;
            return Near(beside, name).Concat(Near(host, name)).FirstOrDefault(File.Exists) ??
                Path.Combine(beside, name);
        }

        // The places in a directory, and in each macOS bundle that it is part of.
        private static IEnumerable<string> Near(string directory, string name)
        {
            var first = new DirectoryInfo(directory);
            for (DirectoryInfo at = first; at != null; at = at.Parent)
            {
                if (at == first || at.Name == "Contents")
                {
                    foreach (string place in new[] { ".", "Helpers", "MacOS", "Resources" })
                    {
                        yield return Path.Combine(at.FullName, place, name);
                    }
                }
            }
        }

        private static string Digest(string path)
        {
            using (var sha256 = SHA256.Create())
            using (var file = File.OpenRead(path))
            {
                return BitConverter.ToString(sha256.ComputeHash(file)).Replace("-", string.Empty);
            }
        }

        private static LicetException Unusable(string code, string path, string why)
        {
            return new LicetException(code, path + " can't be used: " + why.TrimEnd('.') + ".",
                "Reinstall the application, or contact its vendor.");
        }
    }
}
