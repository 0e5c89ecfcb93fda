# Three virtual machines, one for each site. `make vagrant-up` builds the package and generates the secrets on the host,
# then starts the machines. deploy/provision installs a node on each; docs/deploy.md describes the manual steps.
SITES = {
  "bordeaux" => "192.168.56.11",
  "lyon" => "192.168.56.12",
  "paris" => "192.168.56.13",
}.freeze

unless Dir.exist?(File.join(__dir__, "licet-vagrant", "secrets")) && Dir.glob(File.join(__dir__, "dist", "licet_*.deb")).any?
  abort "The package or the secrets are missing. Run `make vagrant-up`."
end

Vagrant.configure("2") do |config|
  config.vm.box = "debian/bookworm64"
  config.vm.provider("virtualbox") { |machine| machine.memory = 1024 }
  SITES.each do |id, address|
    config.vm.define id do |node|
      node.vm.hostname = id
      node.vm.network "private_network", ip: address
      node.vm.provision "shell", path: "deploy/provision", args: [id] + SITES.map { |site, host| "#{site}=#{host}" }
    end
  end
end
